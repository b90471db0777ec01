/**
 * The connections to one HTTP server. Each request has its own login, so all stages can share them.
 *
 * Requests go through `fetch`. If that refuses the form of the server's certificate, they go through a `LenientClient`,
 * until the pool is closed.
 */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { withSeenCuts } from "../../../base/seen_cuts.ts";
import { connectionIdleMs } from "../connection/limits.ts";
import type { LenientClient, LenientRequest } from "./lenient_client.ts";
import { type HttpTls, needsLenientTls } from "./lenient_tls.ts";

export class HttpPool {
  readonly #tls: HttpTls;
  #client: Deno.HttpClient | undefined;
  #lenient: LenientClient | undefined;

  constructor(tls: HttpTls) {
    this.#tls = tls;
  }

  get client(): Deno.HttpClient {
    try {
      return this.#client ??= Deno.createHttpClient({
        ...tlsOptions(this.#tls),
        poolIdleTimeout: connectionIdleMs,
      });
    } catch (error) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot use "tls": ${messageOf(error)}`,
      );
    }
  }

  /** Follows no redirect. `client` is the current one of this pool. */
  async send(
    client: Deno.HttpClient,
    url: URL,
    request: LenientRequest,
  ): Promise<Response> {
    if (this.#lenient) return await this.#lenient.send(url, request);
    try {
      return await fetchWith(client, url, request);
    } catch (error) {
      if (!needsLenientTls(error, this.#tls)) throw error;
    }
    // Few servers need this module, so a thread does not load it at its start.
    const { LenientClient } = await import("./lenient_client.ts");
    this.#lenient ??= new LenientClient(this.#tls);
    return await this.#lenient.send(url, request);
  }

  /** Later requests get new connections. Open requests go on. */
  discard(client: Deno.HttpClient): void {
    if (client === this.#client) this.close();
  }

  close(): void {
    this.#client?.close();
    this.#client = undefined;
    this.#lenient?.close();
    this.#lenient = undefined;
  }
}

/** The option `tls`, as the runtime takes it. */
export function tlsOptions(
  tls: HttpTls,
): { caCerts?: string[]; cert?: string; key?: string } {
  return {
    ...tls?.ca && { caCerts: [tls.ca] },
    ...tls?.cert && { cert: tls.cert, key: tls.key! },
  };
}

function fetchWith(
  client: Deno.HttpClient,
  url: URL,
  { method, headers, body, signal, wasCut }: LenientRequest,
): Promise<Response> {
  const bytes = body as Uint8Array<ArrayBuffer> | undefined;
  const send = (body: BodyInit | null) =>
    fetch(url.href, {
      method,
      headers: [...headers],
      body,
      redirect: "manual",
      signal,
      client,
    });
  return bytes && wasCut
    ? withSeenCuts(bytes, send, wasCut)
    : send(bytes ?? null);
}
