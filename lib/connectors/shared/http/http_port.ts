/**
 * The port of a source that takes HTTP requests. When it closes, open requests get time for their answers.
 *
 * A server of the runtime cannot change its certificate, so a renewal starts a new server behind a `PortRelay`.
 * If the connector may not use loopback, the new server must take the port over. The old server still answers the
 * requests that it has read, but drops half-received requests. So the port first makes a lull.
 *
 * For example, eight senders post without a pause. The port holds their answers back, so all eight wait. After 300 ms
 * without a request, the new server binds. The eight answers then say `Connection: close`, and the senders connect again.
 */
import { systemClock } from "../../../base/clock.ts";
import { requireKeyPair } from "../../../core/net/runtime/pem.ts";
import { bareHost } from "../../../base/address_forms.ts";
import { bindError } from "../../../base/bind_error.ts";
import { serveHttp } from "../../../base/bounded_http.ts";
import { httpBounds } from "../../../core/net/rpc/port_bounds.ts";
import { withIpv6 } from "../../../base/dual_stack.ts";
import { LastingServer, type ServerRun } from "../../../base/lasting_server.ts";
import type { Log } from "../../../base/log.ts";
import { isOutOfFilesError } from "../../../base/open_files.ts";
import { inTime, nextTurn, pause } from "../../../base/pause.ts";
import { mayRelay, relayedAddress } from "../../../base/tcp_relay.ts";
import type { Backlog } from "../contract/backlog.ts";
import type { ValuesOf } from "../contract/option.ts";
import type { listenFields } from "./http_options.ts";
import { lastAnswersMs, requestBodyMs } from "./limits.ts";
import { PortRelay, type PortServer } from "./port_relay.ts";
import { RequestBodies } from "./request_bodies.ts";

/** Time for the runtime to send an answer that is ready, before the connections are cut. */
const answerSendMs = 10;
/** Time without a new request, after which a port changes its certificate. It covers a handshake with a distant sender. */
const renewalLullMs = 300;
/** The most such times for which a port holds its answers back. Then it changes the certificate without a lull. */
const renewalLullsMax = 5;
/** Time for the runtime to free a port for its next server. Then the renewal fails, and is tried again. */
const rebindMs = 2_000;

type PortOptions = ValuesOf<typeof listenFields>;
type Answer = (request: Request) => Promise<Response>;
type Tls = PortOptions["tls"];

export class HttpPort {
  readonly bodies: RequestBodies;
  readonly #listen: string;
  readonly #log: Log;
  #tls: Tls;
  /** A certificate that the runtime has refused. Each further attempt would disturb the senders. */
  #refused: { readonly tls: Tls; readonly error: unknown } | undefined;
  /** Starts a server. Undefined before `listen`, and after `close`. */
  #serve: ((tls: Tls) => PortServer) | undefined;
  #answer!: Answer;
  #running: PortServer | undefined;
  #relay: PortRelay | undefined;
  #requests = 0;
  #openRequests = 0;
  #keepsAlive = true;
  /** While the port waits for a lull, answers wait for this promise. */
  #held: PromiseWithResolvers<void> | undefined;
  /** During `close`, resolves when no request is open. */
  #answered: PromiseWithResolvers<void> | undefined;

  constructor(options: PortOptions, log: Log) {
    this.#log = log;
    this.#listen = options.listen;
    this.#tls = options.tls;
    this.bodies = new RequestBodies(options.max_bytes);
  }

  /** `answer` must call `finish` once for each request. */
  listen(
    answer: Answer,
    backlog: Backlog,
  ): void {
    this.#answer = answer;
    this.bodies.backlog = backlog;
    const { hostname, port } = new URL(`tcp://${withIpv6(this.#listen)}`);
    const address = { hostname: bareHost(hostname), port: Number(port) };
    const isRelayed = this.#tls !== undefined && mayRelay();
    const bounds = httpBounds(this.#log, this.#tls !== undefined);
    const serve = (tls: Tls): PortServer => {
      const cut = new AbortController();
      const serveOnce = (run: ServerRun) =>
        serveHttp({
          ...isRelayed ? relayedAddress : address,
          tls,
          signal: run.signal,
          bounds,
          isRelayed,
        }, async (request) => {
          this.#requests++;
          this.#openRequests++;
          const response = await this.#answer(request);
          if (this.#held) await this.#held.promise;
          if (
            !this.#keepsAlive || run.hasFailed || this.#running?.cut !== cut
          ) {
            response.headers.set("connection", "close");
          }
          return response;
        });
      const server = new LastingServer({
        address: this.#listen,
        log: this.#log,
        signal: cut.signal,
        serve: serveOnce,
      });
      return { server, cut };
    };
    try {
      this.#running = serve(this.#tls);
      if (isRelayed) this.#relay = new PortRelay(address, this.#running);
    } catch (error) {
      throw bindError("listen", this.#listen, error);
    }
    this.#serve = serve;
  }

  /** Gives the next requests to the edited source. Its address is the same, and so is whether it has `tls`. */
  edit(answer: Answer, { max_bytes, tls }: PortOptions): Promise<void> {
    this.#answer = answer;
    this.bodies.bytesMax = max_bytes;
    return this.renew(tls);
  }

  /** Shows `tls` to new connections. If it is invalid, this rejects, and the old certificate stays. */
  async renew(tls: Tls): Promise<void> {
    if (tls === undefined) return;
    if (this.#running) {
      if (isSame(tls, this.#tls)) return;
      if (isSame(tls, this.#refused?.tls)) throw this.#refused!.error;
    }
    requireKeyPair("tls", tls.cert, tls.key);
    if (this.#relay) return this.#replaceBehind(this.#relay, tls);
    try {
      await this.#holdUntilLull();
      await this.#rebind(tls);
    } catch (error) {
      await this.#rebind(this.#tls);
      if (!isPassing(error)) this.#refused = { tls, error };
      throw error;
    } finally {
      this.#release();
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
    this.#release();
    if (this.#serve === undefined && this.#running === undefined) return;
    this.#serve = undefined;
    if (this.#openRequests > 0) {
      this.#answered ??= Promise.withResolvers();
      await inTime(lastAnswersMs, this.#answered.promise);
    }
    await pause(answerSendMs);
    if (this.#running === undefined) return;
    await this.#relay?.close();
    this.#running.cut.abort();
    await inTime(lastAnswersMs, this.#running.server.finished);
  }

  #replaceBehind(relay: PortRelay, tls: Tls): void {
    if (this.#serve === undefined) return;
    this.#running = this.#serve(tls);
    this.#tls = tls;
    relay.sendTo(this.#running);
  }

  /** A slow upload delays the renewal, but not the answers to other senders. */
  async #holdUntilLull(): Promise<void> {
    const endMs = systemClock.monotonicMs() + requestBodyMs;
    const awaitsUpload = () =>
      this.bodies.areArriving && systemClock.monotonicMs() < endMs;
    do {
      this.#release();
      while (awaitsUpload()) await pause(answerSendMs);
      for (let lulls = 0; lulls < renewalLullsMax && this.#serve; lulls++) {
        this.#held ??= Promise.withResolvers();
        const before = this.#requests;
        await pause(renewalLullMs);
        if (this.#requests === before) break;
      }
    } while (awaitsUpload());
  }

  #release(): void {
    this.#held?.resolve();
    this.#held = undefined;
  }

  /** The runtime frees the port soon after `shutdown`, and does not say when. */
  async #rebind(tls: Tls): Promise<void> {
    const endMs = systemClock.monotonicMs() + rebindMs;
    while (this.#serve) {
      this.#running?.server.shutdown().catch(() => {});
      this.#running = undefined;
      try {
        this.#running = this.#serve(tls);
        break;
      } catch (error) {
        if (!isPassing(error) || systemClock.monotonicMs() > endMs) throw error;
      }
      await nextTurn();
    }
    this.#tls = tls;
  }
}

function isSame(a: Tls, b: Tls): boolean {
  return a?.cert === b?.cert && a?.key === b?.key;
}

/** True if a later attempt to listen can succeed. */
function isPassing(error: unknown): boolean {
  return error instanceof Deno.errors.AddrInUse || isOutOfFilesError(error);
}
