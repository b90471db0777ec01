/** The port of a source that takes HTTP requests. When it closes, open requests get time for their answers. */
import { bareHost } from "../../base/address_forms.ts";
import { bindError } from "../../base/bind_error.ts";
import { withIpv6 } from "../../base/dual_stack.ts";
import { inTime, pause } from "../../base/pause.ts";
import type { Backlog } from "../backlog.ts";
import type { ValuesOf } from "../option.ts";
import type { listenFields } from "./http_options.ts";
import { answerSendMs, lastAnswersMs } from "./limits.ts";
import { RequestBodies } from "./request_bodies.ts";

type PortOptions = ValuesOf<typeof listenFields>;

export class HttpPort {
  readonly bodies: RequestBodies;
  readonly #options: PortOptions;
  #server: Deno.HttpServer | undefined;
  readonly #cut = new AbortController();
  #openRequests = 0;
  #keepsAlive = true;
  /** During `close`, resolves when no request is open. */
  #answered: PromiseWithResolvers<void> | undefined;

  constructor(options: PortOptions) {
    this.#options = options;
    this.bodies = new RequestBodies(options.max_bytes);
  }

  /** `answer` must call `finish` once for each request. */
  listen(
    answer: (request: Request) => Promise<Response>,
    backlog: Backlog,
  ): void {
    this.bodies.backlog = backlog;
    const { listen, tls } = this.#options;
    const { hostname, port } = new URL(`tcp://${withIpv6(listen)}`);
    try {
      this.#server = Deno.serve({
        hostname: bareHost(hostname),
        port: Number(port),
        ...tls,
        signal: this.#cut.signal,
        onListen: () => {},
      }, async (request) => {
        this.#openRequests++;
        const response = await answer(request);
        if (!this.#keepsAlive) response.headers.set("connection", "close");
        return response;
      });
    } catch (error) {
      throw bindError("listen", listen, error);
    }
  }

  /** From now on, each answer asks its sender to close the connection. */
  dismissSenders(): void {
    this.#keepsAlive = false;
  }

  finish(): void {
    if (--this.#openRequests === 0) this.#answered?.resolve();
  }

  /** The runtime's `shutdown` waits for silent peers, and an abort after it throws. */
  async close(): Promise<void> {
    this.bodies.close();
    if (this.#server === undefined) return;
    if (this.#openRequests > 0) {
      this.#answered ??= Promise.withResolvers();
      await inTime(lastAnswersMs, this.#answered.promise);
    }
    await pause(answerSendMs);
    this.#cut.abort();
    await inTime(lastAnswersMs, this.#server.finished);
  }
}
