/**
 * A connection to a cluster of routers: the Transport over one channel at a time. Any router can
 * take any call. If a router cannot be reached, the next one is used, or the leader that it named.
 * Each unary call carries its own id, so it can be repeated on another router and still takes
 * effect once.
 */
import { JoinedSignal } from "../lib/base/joined_signal.ts";
import { pause } from "../lib/base/pause.ts";
import { systemClock } from "../lib/base/clock.ts";
import { backoffMs, isTransient } from "../lib/base/retry.ts";
import { resolveRetryPolicy } from "../lib/base/retry_option.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  invalidArgument,
  UnansweredError,
} from "../lib/base/errors.ts";
import { callTimeoutMs } from "../lib/core/net/limits.ts";
import { routerAttemptTimeoutMs } from "./limits.ts";
import {
  leaderKey,
  leaderlessKey,
  newRequestId,
  requestIdKey,
} from "../lib/base/metadata_keys.ts";
import { booleanOption } from "../lib/base/options.ts";
import { shuffled, systemRandom } from "../lib/base/random.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Method } from "../proto/service.ts";
import { parseAddress } from "../lib/core/net/address.ts";
import { pauseCall } from "../lib/core/net/call.ts";
import { requireCallOptions } from "../lib/core/net/call_options.ts";
import { canceled } from "../lib/core/net/canceled.ts";
import { Channel } from "../lib/core/net/channel.ts";
import {
  type ConnectOptions,
  quickPings,
} from "../lib/core/net/channel_options.ts";
import type {
  Answer,
  CallOptions,
  StreamOptions,
  Transport,
} from "../lib/core/net/transport.ts";

/** Routers that a client knows. More are refused, and further leaders ignored. */
export const routersMax = 16;
/** Delay between dialling the routers of a list. */
const routerStaggerMs = 250;
/**
 * Idle time before a client of several routers pings its router, and the time for an answer. A
 * frozen router is left within 10 s.
 */
const routerPingMs = 3_000;
const routerPingTimeoutMs = 5_000;
/** Default number of attempts of a call that any router can answer. */
const routerAttempts = 8;

export class RouterChannel implements Transport {
  /** The given addresses, in the order in which they are tried. */
  readonly routers: readonly string[];
  readonly #options: ConnectOptions;
  /** By address, leaders named by other routers included. */
  readonly #channels: Map<string, Promise<Channel>> = new Map();
  readonly #closed = new AbortController();
  /** The channel of the next call. */
  #router: string;

  private constructor(routers: readonly string[], options: ConnectOptions) {
    this.routers = routers;
    this.#router = routers[0]!;
    // With other routers to choose from, an unresponsive one is left early.
    const pings = routers.length === 1 ? quickPings : {
      keepaliveTimeMs: routerPingMs,
      keepaliveTimeoutMs: routerPingTimeoutMs,
    };
    this.#options = { ...pings, ...options };
  }

  /** The address of the next call. */
  get current(): string {
    return this.#router;
  }

  /** Uses `url` for the next calls. */
  moveTo(url: string): void {
    this.#router = url;
  }

  /**
   * Creates a channel over `routers`, which may all be away: calls then fail with Unavailable.
   * `name` is their name in errors.
   */
  static open(
    routers: string | readonly string[],
    options: ConnectOptions = {},
    name = "routers",
  ): RouterChannel {
    const given = checkedRouters(name, routers);
    const shuffles = booleanOption("shuffle", options?.shuffle, false);
    const urls = shuffles ? shuffled(given, systemRandom) : given;
    return new RouterChannel(urls, options);
  }

  /**
   * Connects to the first of `routers` that answers. They are dialled in order, each a moment after
   * the previous one. Rejects with Unavailable and all reasons if none answers in time.
   */
  static async connect(
    routers: string | readonly string[],
    options: ConnectOptions = {},
    name = "routers",
  ): Promise<RouterChannel> {
    const channel = RouterChannel.open(routers, options, name);
    const urls = channel.routers;
    const over = new JoinedSignal(options.signal);
    const { signal } = over;
    const dialled = urls.map(async (url, at) => {
      if (at > 0) await pause(at * routerStaggerMs, signal);
      return [
        url,
        await Channel.connect(url, { ...channel.#options, signal }),
      ] as const;
    });
    try {
      const [url, first] = await Promise.any(dialled);
      channel.#router = url;
      channel.#channels.set(url, Promise.resolve(first));
      return channel;
    } catch (error) {
      throw nobody(name, (error as AggregateError).errors);
    } finally {
      over.abort();
      for (const result of await Promise.allSettled(dialled)) {
        if (result.status === "rejected") continue;
        const [url, late] = result.value;
        if (url !== channel.#router) await late.close();
      }
    }
  }

  async unary<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options: CallOptions = {},
  ): Promise<Answer<O>> {
    requireCallOptions(options);
    const { retry = this.#options.retry, timeoutMs } = options;
    const policy = resolveRetryPolicy(retry ?? { maxAttempts: routerAttempts });
    const totalMs = timeoutMs ?? this.#options.timeoutMs ?? callTimeoutMs;
    const deadlineMs = systemClock.monotonicMs() + totalMs;
    const metadata = { [requestIdKey]: newRequestId(), ...options.metadata };
    /** The last answer of a router says more than a failure to reach another one. */
    let told: ConveyorError | undefined;
    for (let attempts = 1;; attempts++) {
      const leftMs = Math.max(1, deadlineMs - systemClock.monotonicMs());
      const router = this.#router;
      try {
        const channel = await this.#to(router, method.path);
        return await channel.unary(method, request, {
          ...options,
          metadata,
          // A caller with its own timeout or a single attempt waits for one router.
          timeoutMs: timeoutMs === undefined && policy.maxAttempts > 1
            ? Math.min(leftMs, routerAttemptTimeoutMs)
            : leftMs,
          retry: { maxAttempts: 1 },
        });
      } catch (thrown) {
        const error = asConveyorError(thrown);
        if (!(error instanceof UnansweredError)) told = error;
        const moved = this.#leave(router, error);
        const pauseMs = moved && attempts <= this.routers.length
          ? 0
          : backoffMs(policy, attempts, systemRandom, error.retryDelayMs);
        const endMs = systemClock.monotonicMs() + pauseMs;
        if (
          !isTransient(error.code) || attempts >= policy.maxAttempts ||
          endMs >= deadlineMs || this.#isHopeless(told, attempts)
        ) throw told ?? error;
        const { signal: closed } = this.#closed;
        await pauseCall(method.path, pauseMs, options.signal, closed);
      }
    }
  }

  /** A stream stays with one router. If that is lost, the next stream uses another one. */
  async *stream<I, O>(
    method: Method<I, O>,
    requests: AsyncIterable<MessageInit<I>>,
    options: StreamOptions = {},
  ): AsyncGenerator<O, void, void> {
    requireCallOptions(options);
    const router = this.#router;
    const channel = await this.#to(router, method.path);
    let hasAnswered = false;
    try {
      for await (const answer of channel.stream(method, requests, options)) {
        hasAnswered = true;
        yield answer;
      }
    } catch (thrown) {
      const error = asConveyorError(thrown);
      // After a reset by a proxy, this router still has the records in flight, and drops their copies.
      const stays = hasAnswered && error instanceof UnansweredError &&
        error.reason === "proxy";
      if (!stays) this.#leave(router, error);
      throw error;
    }
  }

  async close(): Promise<void> {
    if (this.#closed.signal.aborted) return;
    this.#closed.abort(new Error("the client was closed"));
    const channels = await Promise.allSettled(this.#channels.values());
    for (const channel of channels) {
      if (channel.status === "fulfilled") await channel.value.close();
    }
  }

  #to(url: string, path: string): Promise<Channel> {
    const { signal } = this.#closed;
    if (signal.aborted) return Promise.reject(canceled(path, signal));
    let channel = this.#channels.get(url);
    if (channel === undefined) {
      channel = Channel.open(url, this.#options);
      this.#channels.set(url, channel);
      // A certificate file that is missing now may be back for the next call.
      channel.catch(() => this.#channels.delete(url));
    }
    return channel;
  }

  /** Switches to another router if `error` is a reason to. Returns whether it did. */
  #leave(router: string, { code, metadata }: ConveyorError): boolean {
    const gone = code === Code.Unavailable || code === Code.DeadlineExceeded;
    if (!gone || this.#router !== router) return false;
    const leader = this.#leaderIn(metadata[leaderKey]?.[0]);
    if (leader !== undefined && leader !== router) {
      this.#router = leader;
      return true;
    }
    const at = this.routers.indexOf(router);
    this.#router = this.routers[(at + 1) % this.routers.length]!;
    return this.#router !== router;
  }

  /**
   * Whether the cluster has no leader, as far as routers can tell, and the caller does not want to
   * wait for one.
   */
  #isHopeless(told: ConveyorError | undefined, attempts: number): boolean {
    return this.#options.waitsForLeader === false &&
      told?.metadata[leaderlessKey] !== undefined &&
      attempts >= this.routers.length;
  }

  /** The address in a leader's hint, `2 http://host:port`, unless it must not be dialled. */
  #leaderIn(hint: string | Uint8Array | undefined): string | undefined {
    const url = typeof hint === "string" ? hint.split(" ")[1] : undefined;
    if (url === undefined) return undefined;
    const known = this.#channels.has(url) || this.routers.includes(url);
    if (!known && this.#channels.size >= routersMax) return undefined;
    try {
      // A hint must not turn an encrypted connection into a plain one.
      const { tls } = parseAddress(url);
      return tls === parseAddress(this.routers[0]!).tls ? url : undefined;
    } catch {
      return undefined;
    }
  }
}

function checkedRouters(
  name: string,
  routers: string | readonly string[],
): readonly string[] {
  const urls = typeof routers === "string" ? [routers] : routers;
  if (!Array.isArray(urls) || urls.length === 0 || urls.length > routersMax) {
    throw invalidArgument(
      name,
      `must be an address, or 1 to ${routersMax} of them`,
      routers,
    );
  }
  for (const url of urls) parseAddress(url);
  return [...new Set(urls)];
}

/**
 * Joins the errors of all routers. An error about an address or an option is returned alone, as no
 * router changes it.
 */
function nobody(name: string, reasons: readonly unknown[]): ConveyorError {
  const known = reasons.map(asConveyorError);
  const fault = known.find(({ code }) => code !== Code.Unavailable);
  if (fault || known.length === 1) return fault ?? known[0]!;
  return new ConveyorError(
    Code.Unavailable,
    `Cannot connect to any of ${known.length} ${name}: ${
      known.map(({ message }) => message).join("; ")
    }`,
    { cause: known[0] },
  );
}
