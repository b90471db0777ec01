/**
 * Sends requests to one server. It follows no redirect, bounds the time and the size of each answer,
 * and sends nothing during a pause that the server has asked for.
 */
import { Buffer } from "node:buffer";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import {
  isGatewayStatus,
  type LateCause,
  proxyErrorHeader,
} from "../../../base/gateway.ts";
import { throughOwnProxy } from "../../../base/own_proxy.ts";
import { retryAfterMs } from "../../../base/retry_after.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { secretHider } from "../../../base/secret_hider.ts";
import { compressed } from "../formats/compression.ts";
import type { Compression } from "../formats/format.ts";
import { takeTurn } from "../connection/dial_turns.ts";
import { joined } from "../connection/node_buffer.ts";
import { Shared, type SharedHandle } from "../connection/shared.ts";
import { type Answer, answerError, isTemporary } from "./http_answer.ts";
import type { ClientOptions } from "./http_options.ts";
import { HttpPool, tlsOptions } from "./http_pool.ts";
import { type HttpTls, NotConnected } from "./lenient_tls.ts";
import { httpAnswerBytesMax, httpRequestMs } from "./limits.ts";

/** Requests of a Worker that are open at one server, and younger than `dialTurnMs`. Further requests wait. */
const httpRequestsAtOnceMax = 512;

export interface HttpRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** If true, a 2xx answer counts even if its body is cut. Only an error may quote that body. */
  readonly needsOnlyStatus?: boolean;
  /** The answer is cut once it has this size. @default 32 MiB */
  readonly answerBytesMax?: number;
  readonly signal?: AbortSignal;
  /** On the monotonic clock. @default 30 s from now */
  readonly deadlineMs?: number;
  /** These two are those of WriteCall. */
  readonly checkLease?: (() => Promise<void>) | undefined;
  readonly lostAnswer?: ((cause?: LateCause) => void) | undefined;
  /** True if the request surely replaces. Then each unknown outcome counts as lost, also that of a repeat after a cut. */
  readonly isReplacing?: boolean;
}

const pools = new Shared<HttpPool>();

export class HttpClient implements Disposable {
  readonly #tls: HttpTls;
  readonly #headers: Map<string, string>;
  readonly #compression: Compression | undefined;
  #pool: SharedHandle<HttpPool> | undefined;
  #pause = { untilMs: 0, reason: "" };

  constructor(options: Partial<ClientOptions>, compression?: Compression) {
    this.#compression = compression;
    const { tls, headers, username, password = "" } = options;
    this.#tls = tls;
    this.#headers = new Map(Array.from(headers ?? [], inLowerCase));
    if (username === undefined) return;
    const login = Buffer.from(`${username}:${password}`).toString("base64");
    this.#headers.set("authorization", `Basic ${login}`);
  }

  /**
   * Rejects with Unavailable if the server cannot be reached or asks for a pause, and with
   * DeadlineExceeded if it does not answer in time.
   */
  async send(url: URL, request: HttpRequest = {}): Promise<Answer> {
    this.#refuseDuringPause();
    const coding = this.#compression;
    if (coding && request.body?.length) {
      const headers = { ...request.headers, "content-encoding": coding };
      const body = await compressed(request.body, coding);
      request = { ...request, headers, body };
    }
    using _ = await takeTurn(url.origin, httpRequestsAtOnceMax, request.signal);
    if (request.checkLease) await request.checkLease();
    const answer = await this.#exchange(url, request);
    const proxyError = answer.ok ? null : answer.headers.get(proxyErrorHeader);
    const isOfGateway = isGatewayStatus(answer.status);
    if (isOfGateway || proxyError !== null) {
      request.lostAnswer?.(request.isReplacing ? "lost" : "gateway");
    }
    // The caller would take a proxy's 404 or 400 for the word of its server.
    if (proxyError !== null && !isOfGateway) {
      throw answerError(
        answer,
        Code.Unavailable,
        `its proxy failed: ${proxyError}`,
      );
    }
    if (isTemporary(answer.status)) {
      const asked = answer.headers.get("retry-after");
      const untilMs = systemClock.monotonicMs() +
        retryAfterMs(asked, systemClock.nowMs());
      if (untilMs > this.#pause.untilMs) {
        this.#pause = { untilMs, reason: answerError(answer).message };
      }
      this.#refuseDuringPause();
    }
    return answer;
  }

  /** Closes the connections once their requests have ended, unless other clients share them. A later request opens new ones. */
  close(): void {
    void this.#pool?.release();
    this.#pool = undefined;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #refuseDuringPause(): void {
    const { untilMs, reason } = this.#pause;
    const retryDelayMs = Math.ceil(untilMs - systemClock.monotonicMs());
    if (retryDelayMs <= 0) return;
    throw new ConveyorError(Code.Unavailable, reason, { retryDelayMs });
  }

  async #exchange(url: URL, request: HttpRequest): Promise<Answer> {
    const nowMs = systemClock.monotonicMs();
    const { signal, deadlineMs = nowMs + httpRequestMs } = request;
    const { origin } = url;
    const { value: pool } = this.#pool ??= pools.take(
      [origin, tlsOptions(this.#tls)],
      () => new HttpPool(this.#tls),
    );
    const { client } = pool;
    const sent = headersOf(request);
    for (const [name, value] of this.#headers) sent.set(name, value);
    requireValid(sent);
    const over = new AbortController();
    const abort = (): void => over.abort(new Error("no answer in time"));
    const leftMs = Math.max(0, deadlineMs - nowMs);
    const cancelTimer = systemScheduler.after(leftMs, abort);
    signal?.addEventListener("abort", abort);
    try {
      signal?.throwIfAborted();
      const { method = "GET", body, isReplacing, lostAnswer = () => {} } =
        request;
      const response = await pool.send(client, url, {
        method,
        headers: sent,
        body,
        signal: over.signal,
        wasCut: body && isReplacing ? lostAnswer : undefined,
      });
      const { ok, status, headers } = response;
      const bytes = await firstBytes(response, request.answerBytesMax).catch(
        (error) => {
          if (ok && request.needsOnlyStatus) {
            return new Uint8Array(0);
          }
          throw error;
        },
      );
      const isData = ok && !request.needsOnlyStatus;
      const shown = isData ? bytes : withoutTokens(bytes, request);
      return { origin, ok, status, headers, body: shown };
    } catch (error) {
      // A half-open HTTP/2 connection would stay in the pool.
      pool.discard(client);
      const reason = messageOf(Object(error).cause ?? error)
        .replaceAll(url.href, origin).replace(
          /^error sending request.*?: /,
          "",
        );
      // The runtime names the step only in its message.
      const wasConnected = !(error instanceof NotConnected) &&
        !reason.includes("client error (Connect)");
      if (wasConnected) request.lostAnswer?.();
      throw new ConveyorError(
        over.signal.aborted ? Code.DeadlineExceeded : Code.Unavailable,
        `Cannot reach ${origin}${throughOwnProxy(origin)}: ${reason}`,
      );
    } finally {
      cancelTimer();
      signal?.removeEventListener("abort", abort);
    }
  }
}

/** Appends a path to a URL, which can have a path of its own behind a proxy. */
export function urlBelow(base: string, path: string): URL {
  const url = new URL(base);
  url.pathname = `${url.pathname.replace(/\/$/, "")}/${path}`;
  return url;
}

/** Names are in lower case. To fill a `Headers`, and to copy it in `fetch`, costs a tenth of a short request. */
function headersOf({ headers = {} }: HttpRequest): Map<string, string> {
  return new Map(Object.entries(headers).map(inLowerCase));
}

function inLowerCase(
  [name, value]: readonly [string, string],
): [string, string] {
  return [name.toLowerCase(), value];
}

/** Throws what `fetch` would throw, where it would look like a lost answer. */
function requireValid(headers: ReadonlyMap<string, string>): void {
  for (const value of headers.values()) {
    if (/[^ -~]/.test(value)) return void new Headers([...headers]);
  }
}

/** An error can quote a token that an issuer gave. No reference names it, so the router cannot hide it. */
function withoutTokens(body: Uint8Array, request: HttpRequest): Uint8Array {
  if (body.length === 0) return body;
  const sent = headersOf(request);
  const tokens = [
    /^Bearer (.+)/.exec(sent.get("authorization") ?? "")?.[1] ?? "",
    sent.get("x-amz-security-token") ?? "",
  ].filter((token) => token !== "");
  if (tokens.length === 0) return body;
  const text = new TextDecoder().decode(body);
  const hidden = secretHider(tokens.map((token) => ["…", token]))(text);
  return hidden === text ? body : Buffer.from(hidden);
}

async function firstBytes(
  response: Response,
  bytesMax = httpAnswerBytesMax,
): Promise<Uint8Array> {
  // A stream costs as much as the rest of a short request.
  if (declaredBytes(response) <= bytesMax) return await response.bytes();
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of response.body ?? []) {
    chunks.push(chunk);
    if ((length += chunk.length) >= bytesMax) break;
  }
  return joined(chunks);
}

/** The runtime reads no more than this. An encoded body can be longer than its header says. */
function declaredBytes({ headers }: Response): number {
  const isEncoded = headers.has("content-encoding") ||
    headers.has("transfer-encoding");
  const length = headers.get("content-length");
  return length && !isEncoded ? Number(length) : Infinity;
}
