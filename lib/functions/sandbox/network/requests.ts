/**
 * The `fetch` of a function. It keeps the rate and the pauses that a server asks for, and tells an outage
 * from a fault of the function. The permissions of the process decide which hosts it can reach.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe } from "node:diagnostics_channel";
import { errorMonitor } from "node:events";
import type { ClientRequest, IncomingMessage } from "node:http";
import { systemClock } from "../../../base/clock.ts";
import { messageOf, quote } from "../../../base/errors.ts";
import {
  isGatewayStatus,
  type LateCause,
  proxyErrorHeader,
} from "../../../base/gateway.ts";
import { throughProxy } from "../../../base/proxies.ts";
import { retryAfterMs } from "../../../base/retry_after.ts";
import { replaces, sentOnce, withSeenCuts } from "../../../base/seen_cuts.ts";
import {
  blamesRecord,
  permanent,
  reasonToWait,
} from "../../../base/thrown_errors.ts";
import { viewOf } from "../../../core/records/byte_writer.ts";
import { JsonDocument } from "../../../core/records/json/json_document.ts";
import type { Effect } from "../../../core/topology/types.ts";
import type { NetworkSetup } from "../../network_protocol.ts";
import { describeError, hide } from "../load_function.ts";
import { Writes } from "./writes.ts";
import { Outage } from "./outage.ts";
import { serverReasonCharsMax } from "../limits.ts";
import { blame } from "../../../base/blame.ts";

const realFetch = globalThis.fetch;
const unansweredCodes: ReadonlySet<unknown> = new Set([
  ...["ECONNABORTED", "ECONNRESET", "EPIPE", "ETIMEDOUT"],
]);
const networkCodes: ReadonlySet<unknown> = new Set([
  ...unansweredCodes,
  ...["EAI_AGAIN", "ECONNREFUSED", "EHOSTUNREACH", "ENETUNREACH", "ENOTFOUND"],
]);

/** The requests of one record. */
export interface RecordRequests {
  pending: number;
  /** When the latest one ended, or the record began. */
  idleSinceMs: number;
  /** Of the latest one that failed. */
  outage?: Outage;
}

export class Requests {
  /** Requests that are in flight or wait for the rate. */
  pending = 0;
  /** Each failed request sets a new value. */
  lastOutage: Outage | undefined;
  readonly writes: Writes = new Writes();
  readonly #setup: NetworkSetup;
  readonly #timeoutMs: number;
  readonly #pauses: Map<string, Outage> = new Map();
  /** Resolves when the rate allows one more request. */
  #turn: Promise<unknown> = Promise.resolve();
  /** The server of the latest request through `node:http`, and whether it has asked for a pause. */
  #http: { readonly origin?: string; readonly asksPause?: boolean } = {};
  readonly #ofRecord = new AsyncLocalStorage<RecordRequests>();

  constructor(setup: NetworkSetup, timeoutMs: number) {
    this.#setup = setup;
    this.#timeoutMs = timeoutMs;
    const ends = new WeakMap<ClientRequest, (cause?: LateCause) => void>();
    subscribe("http.client.request.created", (event) => {
      const { request } = event as HttpEvent;
      this.#http = { origin: originOf(request) };
      const end = this.writes.began(request.method);
      ends.set(request, end);
      request.once(
        errorMonitor,
        (error) => end(hasNoConnection(error) ? undefined : "lost"),
      );
      request.once("close", () => end("lost"));
    });
    subscribe("http.client.response.finish", (event) => {
      const { request, response: { statusCode, headers } } = event as HttpEvent;
      ends.get(request)?.(lateCauseOf(statusCode, proxyErrorHeader in headers));
      if (headers["retry-after"]) {
        this.#http = { origin: originOf(request), asksPause: true };
      }
    });
  }

  readonly fetch = async (
    ...given: Parameters<typeof fetch>
  ): Promise<Response> => {
    const request = new Request(...given);
    const { protocol, hostname, port, origin } = new URL(request.url);
    if (!/^https?:$/.test(protocol)) return await realFetch(request);
    const host = `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
    if (!this.#setup.hosts.includes(host)) throw notListed(host);
    const own = this.#ofRecord.getStore() ?? { pending: 0, idleSinceMs: 0 };
    own.pending++;
    this.pending++;
    try {
      await this.#takeTurn();
      const pause = this.#pauses.get(origin);
      if (pause && pause.untilMs > systemClock.monotonicMs()) {
        throw new Outage(pause.message, { ...pause, origin: undefined });
      }
      const isStream = Symbol.asyncIterator in Object(given[1]?.body);
      const response = await this.#send(request, origin, isStream);
      return await this.#checked(response, origin);
    } catch (error) {
      if (error instanceof Outage) this.#note(error);
      throw error;
    } finally {
      this.pending--;
      own.pending--;
      own.idleSinceMs = systemClock.monotonicMs();
    }
  };

  /** What the requests so far can have done at their servers. */
  get effect(): Effect {
    return this.#setup.isReplacing ? "replaces" : this.writes.effect;
  }

  /** Runs the work of one record, and counts its requests in `own`. */
  ofRecord<T>(own: RecordRequests, work: () => Promise<T>): Promise<T> {
    return this.#ofRecord.run(own, () => this.writes.ofRecord(work));
  }

  /** Resolves when a request would not have to wait. */
  ready(): Promise<void> {
    return this.waitFor(this.#turn);
  }

  /** The function's timeout does not run meanwhile. */
  async waitFor(event: Promise<unknown>): Promise<void> {
    this.pending++;
    await event;
    this.pending--;
  }

  /** The outage that explains an error of work that began when `before` was the last one. */
  outageOf(error: unknown, before: Outage | undefined): Outage | undefined {
    const { statusCode, status = statusCode, code } = Object(error);
    if (this.writes.hasSockets && unansweredCodes.has(code)) this.writes.lose();
    if (blamesRecord(error)) return undefined;
    if (error instanceof Outage) return error;
    const reason = reasonToWait(error);
    const own = this.#ofRecord.getStore()?.outage;
    if (own && !reason) return own;
    if (this.waitsSince(before)) return this.lastOutage;
    // Many packages use `node:http` in place of `fetch`.
    if (!reason && !isTemporary(status) && !networkCodes.has(code)) {
      return undefined;
    }
    const isRefusal = blame({ status }) === "quota" ||
      this.#http.asksPause === true;
    const hasArrived = isRefusal || status >= 500 || unansweredCodes.has(code);
    return this.lastOutage = new Outage(describeError(error), {
      status: isTemporary(status) ? status : undefined,
      untilMs: systemClock.monotonicMs() + (reason?.retryDelayMs ?? 0),
      origin: hasArrived ? this.#http.origin : undefined,
      isRefusal,
    });
  }

  /** True if a request has met an outage after `before`, and records wait for that outage. A source has no record to blame. */
  waitsSince(before: Outage | undefined): boolean {
    if (this.lastOutage === before) return false;
    return this.#setup.isSource || this.lastOutage!.isAwayOrBusy;
  }

  #note(outage: Outage): void {
    this.lastOutage = outage;
    const own = this.#ofRecord.getStore();
    if (own) own.outage = outage;
  }

  /** The start of the body, as one line. Empty at a source, where a body may never end. */
  async #reasonIn(response: Response): Promise<string> {
    if (this.#setup.isSource) return "";
    const text = hide(await response.clone().text());
    return text.slice(0, serverReasonCharsMax).toWellFormed().replace(
      /[\s\p{Cc}]+/gu,
      " ",
    ).trim();
  }

  #route(origin: string, status?: number): string {
    const { proxies } = this.#setup;
    return proxies ? throughProxy(proxies, origin, status) : "";
  }

  /** Timers have a coarse step, so each turn is counted from the time that the previous one was due. */
  #takeTurn(): Promise<unknown> {
    const { rate, standIns } = this.#setup;
    const turn = this.#turn;
    if (rate === 0 || standIns) return turn;
    this.#turn = turn.then((dueMs) => {
      const nowMs = systemClock.monotonicMs();
      const isLate = typeof dueMs !== "number" || nowMs - dueMs > timerStepMs;
      const nextMs = (isLate ? nowMs : dueMs) + 1_000 / rate;
      if (nextMs <= nowMs) return nextMs;
      return new Promise((go) => setTimeout(go, nextMs - nowMs, nextMs));
    });
    return turn;
  }

  async #send(
    request: Request,
    origin: string,
    isStream: boolean,
  ): Promise<Response> {
    const { standIns, isSource } = this.#setup;
    if (standIns) return standInFor(request, standIns);
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), this.#timeoutMs);
    const end = this.writes.began(request.method);
    if (request.signal.aborted) end();
    try {
      const signal = AbortSignal.any([request.signal, late.signal]);
      const response = await this.#transmit(request, isStream, signal);
      end(lateCauseOf(response.status, response.headers.has(proxyErrorHeader)));
      // A connection that breaks within the body is an outage too. A source may stream a large body.
      if (!isSource) await response.clone().arrayBuffer();
      return response;
    } catch (error) {
      const reason = messageOf(Object(error).cause ?? error);
      const [, host] = /Requires net access to "(.*?)"/.exec(reason) ?? [];
      const isRedirect = /^Fetch failed: .*redirect/.test(reason);
      const isSent = !reason.includes("client error (Connect)");
      end(isSent && !host && !isRedirect ? "lost" : undefined);
      if (host) throw notListed(host);
      const isCanceled = request.signal.aborted &&
        request.signal.reason?.name !== "TimeoutError";
      if (isCanceled || isRedirect) throw error;
      throw new Outage(
        `Cannot reach ${origin}${this.#route(origin)}: ${
          late.signal.aborted
            ? `no answer within the timeout of ${this.#timeoutMs} ms`
            : reason.replace(/^error sending request.*?\): /, "")
        }`,
        {
          origin: isSent ? origin : undefined,
          isTimeout: late.signal.aborted || request.signal.aborted,
        },
      );
    } finally {
      clearTimeout(timer);
    }
  }

  /** Keeps the runtime from repeating a write unseen. It never repeats a stream. */
  async #transmit(
    request: Request,
    isStream: boolean,
    signal: AbortSignal,
  ): Promise<Response> {
    const mayRepeat = this.#setup.isReplacing || replaces(request.method);
    if (!request.body || isStream && !mayRepeat) {
      return await realFetch(request, { signal });
    }
    const bytes = await request.bytes();
    const send = (body: BodyInit) => realFetch(request, { signal, body });
    if (!mayRepeat) return await send(sentOnce(bytes));
    return await withSeenCuts(bytes, send, () => this.writes.lose());
  }

  async #checked(response: Response, origin: string): Promise<Response> {
    const { status, headers } = response;
    const asked = headers.get("retry-after");
    const message = `${origin} answered ${status}` +
      this.#route(origin, status);
    const proxyError = response.ok ? null : headers.get(proxyErrorHeader);
    if (proxyError !== null) {
      // The function would take a proxy's 404 for the word of its server.
      response.body?.cancel().catch(() => {});
      const reason = `its proxy failed: ${
        proxyError.slice(0, serverReasonCharsMax)
      }`;
      throw new Outage(message, { reason });
    }
    if (isTemporary(status) || status === 403 && asked) {
      const untilMs = systemClock.monotonicMs() +
        retryAfterMs(asked, systemClock.nowMs());
      const reason = await this.#reasonIn(response);
      const isRefusal = blame({ status }) === "quota" || Boolean(asked);
      const outage = new Outage(message, {
        status,
        untilMs,
        origin,
        isRefusal,
        reason,
      });
      if (untilMs > (this.#pauses.get(origin)?.untilMs ?? 0)) {
        this.#pauses.set(origin, outage);
      }
      response.body?.cancel().catch(() => {});
      throw outage;
    }
    // The function can renew its token. If it throws instead, the record is not at fault.
    if (status === 401) this.#note(new Outage(message, { status }));
    // Some packages set their own `json`.
    return Object.defineProperty(response, "json", {
      value: exactJson,
      writable: true,
      configurable: true,
    });
  }
}

const timerStepMs = 5;

interface HttpEvent {
  readonly request: ClientRequest;
  readonly response: IncomingMessage;
}

function originOf(request: ClientRequest): string {
  return `${request.protocol}//${request.getHeader("host")}`;
}

function lateCauseOf(
  status: number | undefined,
  isOfProxy: boolean,
): LateCause | undefined {
  return isOfProxy || isGatewayStatus(status) ? "gateway" : undefined;
}

function hasNoConnection({ code }: { readonly code?: unknown }): boolean {
  return networkCodes.has(code) && !unansweredCodes.has(code);
}

function isTemporary(status: unknown): boolean {
  return typeof status === "number" &&
    (status >= 500 && status < 600 || [408, 425, 429].includes(status));
}

/** Reads JSON as `record.json` does, so that a large id is not rounded. */
export function valueOf(bytes: Uint8Array): unknown {
  const source = { bytes, view: viewOf(bytes) };
  const { value } = new JsonDocument(source, 0, bytes.length);
  return value === undefined
    ? JSON.parse(new TextDecoder().decode(bytes))
    : value;
}

async function exactJson(this: Response): Promise<unknown> {
  return valueOf(await this.bytes());
}

function notListed(host: string): Error {
  return new TypeError(
    `the function may not reach ${quote(host)}: add it to "hosts"`,
  );
}

function standInFor(
  { url, method }: Request,
  standIns: NonNullable<NetworkSetup["standIns"]>,
): Response {
  const found = standIns.find((each) =>
    URL.parse(each.url)?.href === url &&
    (each.method?.toUpperCase() ?? method) === method
  );
  if (!found) {
    // A trial has no outage, so a retry cannot help.
    throw permanent(new TypeError(`no stand-in answers ${method} ${url}`));
  }
  const { body, status = 200, headers = {} } = found;
  return new Response(body || null, { status, headers });
}
