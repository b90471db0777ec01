/** The connections to one HTTP server. Each request has its own login, so all stages can share them. */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { connectionIdleMs } from "../connection/limits.ts";

export class HttpPool {
  readonly #options: Deno.CreateHttpClientOptions;
  #client: Deno.HttpClient | undefined;

  constructor(tls: Deno.CreateHttpClientOptions) {
    this.#options = { ...tls, poolIdleTimeout: connectionIdleMs };
  }

  get client(): Deno.HttpClient {
    try {
      return this.#client ??= Deno.createHttpClient(this.#options);
    } catch (error) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot use "tls": ${messageOf(error)}`,
      );
    }
  }

  /** Later requests get new connections. Open requests go on. */
  discard(client: Deno.HttpClient): void {
    if (client === this.#client) this.close();
  }

  close(): void {
    this.#client?.close();
    this.#client = undefined;
  }
}
