/**
 * A connection to one service instance: the Transport over gRPC. It lives until its owner closes
 * it. If the server goes away, the channel dials it again with growing pauses. Calls meanwhile fail
 * with Unavailable, or wait if they have a retry policy.
 */
import { bareHost } from "../../base/address_forms.ts";
import { backoffMs, isTransient } from "../../base/retry.ts";
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  messageOf,
  UnansweredError,
} from "../../base/errors.ts";
import { systemRandom } from "../../base/random.ts";
import { systemClock } from "../../base/clock.ts";
import type { Problem } from "../../base/problem.ts";
import { clientSessionsEnded } from "./runtime/ending_sessions.ts";
import { warnAboutRelease } from "./runtime/deno_release.ts";
import { isRefused, metadataToGrpc } from "./runtime/status.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Method } from "../../../proto/service.ts";
import { absoluteUrl } from "./absolute_url.ts";
import { type Address, parseAddress } from "./address.ts";
import { type Attempt, callStream, callUnary, pauseCall } from "./call.ts";
import { requireCallOptions } from "./call_options.ts";
import { canceled } from "./canceled.ts";
import { authorizationOf, type ConnectOptions } from "./channel_options.ts";
import { Connection, liveConnection } from "./connection.ts";
import { optionsFor } from "./options_for.ts";
import { mayCallAsOwner, OwnerCalls, type PlainCalls } from "./owner_calls.ts";
import {
  resolveConnectOptions,
  type ResolvedConnectOptions,
} from "./resolved_options.ts";
import type {
  Answer,
  CallOptions,
  StreamOptions,
  Transport,
} from "./transport.ts";

/** How often a call is sent again at once because its server refused it unread. */
const refusalsMax = 10;
/** Time that a closing client waits for its connection to end. */
const sessionEndTimeoutMs = 100;

export class Channel implements Transport {
  readonly #address: Address;
  readonly #options: ResolvedConnectOptions;
  readonly #closed = new AbortController();
  #connection: Connection;
  /** Number of connections lost before the present one was opened. */
  #lossesBefore = 0;
  /** The connection check that is running, if any. */
  #check: Promise<void> | undefined;
  readonly #given: ConnectOptions;
  readonly #plain: PlainCalls = {
    unary: (...call) => this.#unary(...call),
    stream: (...call) => this.#stream(...call),
  };
  readonly #asOwner = new OwnerCalls(this.#plain, (url) => this.#callsAt(url));
  /** The routers behind this address that have asked for their owner's token, by their own addresses. */
  readonly #routers = new Map<string, Promise<Channel>>();

  private constructor(
    address: Address,
    options: ResolvedConnectOptions,
    given: ConnectOptions,
  ) {
    this.#given = given;
    this.#address = address;
    this.#options = options;
    this.#connection = new Connection(address, options);
  }

  /**
   * How often the connection was lost. Each time, the server may have lost its data in memory.
   */
  get losses(): number {
    return this.#lossesBefore + this.#connection.losses;
  }

  /** Connects. Rejects with Unavailable and the reason if TLS fails or the time is up. */
  static async connect(
    url: string,
    options?: ConnectOptions,
  ): Promise<Channel> {
    const channel = await Channel.open(url, options);
    try {
      await channel.#ready();
    } catch (error) {
      await channel.close();
      throw error;
    }
    return channel;
  }

  /**
   * Creates a channel that dials at its first call. If the server is away, calls fail at once with
   * the reason. `more` has further options of grpc-js.
   */
  static async open(
    url: string,
    options?: ConnectOptions,
    more?: ResolvedConnectOptions["channel"],
  ): Promise<Channel> {
    warnAboutRelease();
    const address = parseAddress(url);
    const resolved = await resolveConnectOptions(address, options);
    const channel = { ...resolved.channel, ...more };
    return new Channel(address, { ...resolved, channel }, options ?? {});
  }

  unary<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options?: CallOptions,
  ): Promise<Answer<O>> {
    return mayCallAsOwner(method, options)
      ? this.#asOwner.unary(method, request, options)
      : this.#unary(method, request, options);
  }

  stream<I, O>(
    method: Method<I, O>,
    requests: AsyncIterable<MessageInit<I>>,
    options?: StreamOptions,
  ): AsyncGenerator<O, void, void> {
    return mayCallAsOwner(method, options)
      ? this.#asOwner.stream(method, requests, options)
      : this.#stream(method, requests, options);
  }

  async #unary<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options: CallOptions = {},
  ): Promise<Answer<O>> {
    requireCallOptions(options);
    const bytes = this.#encode(method, request);
    const policy = options.retry
      ? resolveRetryPolicy(options.retry)
      : this.#options.retry;
    const deadlineMs = systemClock.monotonicMs() +
      (options.timeoutMs ?? this.#options.timeoutMs);
    for (let attempts = 1;; attempts++) {
      try {
        const answer = await this.#send(
          method.path,
          options,
          deadlineMs,
          bytes,
        );
        return { ...answer, message: decodeAnswer(method, answer.message) };
      } catch (error) {
        if (!(error instanceof ConveyorError) || !isTransient(error.code)) {
          throw error;
        }
        const { retryDelayMs } = error;
        const pauseMs = backoffMs(policy, attempts, systemRandom, retryDelayMs);
        const leftMs = deadlineMs - systemClock.monotonicMs();
        if (attempts >= policy.maxAttempts || pauseMs >= leftMs) throw error;
        const { signal: closed } = this.#closed;
        await pauseCall(method.path, pauseMs, options.signal, closed);
      }
    }
  }

  async *#stream<I, O>(
    method: Method<I, O>,
    requests: AsyncIterable<MessageInit<I>>,
    options: StreamOptions = {},
  ): AsyncGenerator<O, void, void> {
    requireCallOptions(options);
    const deadlineMs = options.timeoutMs === undefined
      ? undefined
      : systemClock.monotonicMs() + options.timeoutMs;
    // A single request can be sent again. For a stream, its caller repeats the requests.
    const only = method.kind === "server_stream"
      ? await Array.fromAsync(requests)
      : undefined;
    for (let refusals = 1;; refusals++) {
      const attempt = this.#attempt(method.path, options, deadlineMs);
      const sent = this.#encodeAll(method, only ?? requests);
      try {
        const answers = callStream(
          this.#connection.client,
          attempt,
          sent,
          options.onHeaders,
        );
        for await (const answer of answers) yield decodeAnswer(method, answer);
        return;
      } catch (error) {
        const isOver = only === undefined || refusals > refusalsMax;
        if (isOver || !isRefused(error)) throw error;
      }
    }
  }

  async close(): Promise<void> {
    if (this.#closed.signal.aborted) return;
    const reason = new Error("the client was closed");
    this.#closed.abort(reason);
    this.#connection.end(reason);
    await this.#check;
    for (const router of this.#routers.values()) {
      await router.then((channel) => channel.close(), () => {});
    }
    await clientSessionsEnded(sessionEndTimeoutMs);
  }

  /** This channel can lead to a sidecar or a proxy, which must not get the owner's token. */
  async #callsAt(url: string): Promise<PlainCalls> {
    const { target, tls } = parseAddress(absoluteUrl(this.#address.url));
    const isOwn = parseAddress(url).target === target;
    // The calls of a closed channel fail as they should.
    if (isOwn || this.#closed.signal.aborted) return this.#plain;
    if (!this.#routers.has(url)) {
      // The certificate has the name that the caller has dialled.
      const serverName = tls && bareHost(new URL(this.#address.url).hostname);
      const options = serverName
        ? { ...this.#given, tls: { serverName, ...this.#given.tls } }
        : this.#given;
      this.#routers.set(url, Channel.open(url, optionsFor(url, options)));
    }
    return (await this.#routers.get(url)!).#plain;
  }

  /** Makes one attempt. If the server refuses the call unread, the call is sent again at once. */
  async #send(
    path: string,
    options: CallOptions,
    deadlineMs: number,
    request: Uint8Array,
  ): Promise<Answer<Uint8Array>> {
    for (let refusals = 1;; refusals++) {
      const attempt = this.#attempt(path, options, deadlineMs);
      try {
        return await callUnary(this.#connection.client, attempt, request);
      } catch (error) {
        const { code } = asConveyorError(error);
        if (code === Code.DeadlineExceeded) this.#checkConnection();
        if (!isRefused(error) || refusals > refusalsMax) throw error;
      }
    }
  }

  /** Checks after a timeout whether the connection still works. One check runs at a time. */
  #checkConnection(): void {
    if (this.#closed.signal.aborted) return;
    this.#check ??= this.#renew(this.#connection).finally(() =>
      this.#check = undefined
    );
  }

  /** Replaces `present` if it no longer answers. */
  async #renew(present: Connection): Promise<void> {
    const { signal } = this.#closed;
    const other = await liveConnection(
      present,
      () => new Connection(this.#address, this.#options),
      this.#options.connectTimeoutMs,
      signal,
    );
    if (signal.aborted) other.end(signal.reason);
    if (other === present || signal.aborted) return;
    this.#lossesBefore += present.losses + 1;
    this.#connection = other;
    present.end(
      new UnansweredError(
        "lost",
        Code.Unavailable,
        `Connection to "${this.#address.url}" lost: the server no longer answers`,
      ),
    );
  }

  async #ready(): Promise<void> {
    const { connectTimeoutMs, signal } = this.#options;
    try {
      if (await this.#connection.connected(connectTimeoutMs, signal)) return;
    } catch (reason) {
      throw this.#unreachable(reason);
    }
    const { refusal } = this.#options.credentials;
    if (refusal) throw this.#unreachable(refusal.text, refusal.kind);
    const reason = await this.#connection.failure();
    throw this.#unreachable(
      `no connection within ${connectTimeoutMs} ms${reason && `: ${reason}`}`,
    );
  }

  #unreachable(reason: unknown, kind?: Problem["kind"]): ConveyorError {
    const aborted = this.#options.signal?.aborted ?? false;
    return new ConveyorError(
      aborted ? Code.Canceled : Code.Unavailable,
      `Cannot connect to "${this.#address.url}": ${messageOf(reason)}`,
      { cause: reason, problem: kind && { kind } },
    );
  }

  #attempt(
    path: string,
    options: CallOptions,
    deadlineMs: number | undefined,
  ): Attempt {
    const { signal } = this.#connection;
    const signals = options.signal ? [options.signal, signal] : [signal];
    const aborted = signals.find((signal) => signal.aborted);
    if (aborted) throw canceled(path, aborted);
    const leftMs = deadlineMs === undefined
      ? Infinity
      : Math.max(0, deadlineMs - systemClock.monotonicMs());
    return {
      path,
      signals,
      credentials: this.#options.credentials,
      metadata: metadataToGrpc({
        ...this.#options.metadata,
        ...authorizationOf(this.#options.bearerToken),
        ...options.metadata,
      }),
      options: { deadline: systemClock.nowMs() + leftMs },
    };
  }

  #encode<I>(method: Method<I>, request: MessageInit<I>): Uint8Array {
    const bytes = method.request.encode(request);
    const max = this.#options.messageBytesMax;
    if (bytes.length <= max) return bytes;
    const description =
      `must be at most ${max} bytes when encoded, found ${bytes.length}`;
    throw new ConveyorError(
      Code.ResourceExhausted,
      `Cannot send the request of "${method.path}": it ${description}`,
      { details: [{ field: "request", description }] },
    );
  }

  async *#encodeAll<I>(
    method: Method<I>,
    requests: AsyncIterable<MessageInit<I>> | Iterable<MessageInit<I>>,
  ): AsyncGenerator<Uint8Array, void, void> {
    for await (const request of requests) yield this.#encode(method, request);
  }
}

/** Decodes `bytes`, or throws Internal if they are malformed. */
function decodeAnswer<O>(
  method: Method<unknown, O>,
  bytes: Uint8Array,
): O {
  try {
    return method.response.decode(bytes);
  } catch (cause) {
    throw new ConveyorError(
      Code.Internal,
      `Cannot read the answer of "${method.path}": ${(cause as Error).message}`,
      { cause, problem: { kind: "unreadable" } },
    );
  }
}
