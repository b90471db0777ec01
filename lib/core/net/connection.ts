/**
 * One connection of a channel. The grpc-js client in it reconnects after an error, but does not
 * notice a server that vanishes silently. The channel then replaces the whole connection.
 */
import { setTimeout as delay } from "node:timers/promises";
import { JoinedSignal } from "../../base/joined_signal.ts";
import { systemClock } from "../../base/clock.ts";
import {
  asConveyorError,
  Code,
  type ConveyorError,
  UnansweredError,
} from "../../base/errors.ts";
import { servicePingTimeoutMs } from "./limits.ts";
import { grpc } from "./runtime/grpc.ts";
import type { Address } from "./address.ts";
import { callUnary } from "./call.ts";
import type { ResolvedConnectOptions } from "./resolved_options.ts";

/** Time for a server to answer after a call timed out. Then a second connection is opened. */
const answerMomentMs = 200;

/**
 * No server has this method, so any answer to it proves that the connection works. HTTP/2 pings are
 * not used: servers close a connection after a few of them.
 */
const unknownMethod = "/conveyor.Connection/Answers";

export class Connection {
  readonly client: grpc.Client;
  readonly #ended: AbortController = new AbortController();
  readonly #credentials: ResolvedConnectOptions["credentials"];
  #losses = 0;

  constructor(address: Address, options: ResolvedConnectOptions) {
    const { credentials, channel } = options;
    this.#credentials = credentials;
    this.client = new grpc.Client(address.target, credentials, channel);
    this.#watch();
  }

  /** Aborts when the connection is closed. The reason is the error of its calls. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** How often the connection was lost. */
  get losses(): number {
    return this.#losses;
  }

  /**
   * True if the connection is up within `timeoutMs`. False at once if TLS fails. Rejects with the
   * reason of `signal` if that aborts.
   */
  async connected(timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    signal?.throwIfAborted();
    const channel = this.client.getChannel();
    const deadline = new Date(systemClock.nowMs() + timeoutMs);
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    // `waitForReady` of grpc-js is not used: it dials once more after the channel is closed.
    const look = (late?: Error): void => {
      if (late || this.signal.aborted) return resolve(false);
      const state = channel.getConnectivityState(true);
      if (state === grpc.connectivityState.READY) return resolve(true);
      const hasFailed = state === grpc.connectivityState.TRANSIENT_FAILURE;
      if (hasFailed && this.#credentials.refusal) return resolve(false);
      channel.watchConnectivityState(state, deadline, look);
    };
    look();
    // After a first failure, grpc-js reports no further ones.
    this.#credentials.onRefusal = () => {
      const state = channel.getConnectivityState(false);
      if (state === grpc.connectivityState.TRANSIENT_FAILURE) resolve(false);
    };
    const onAbort = (): void => reject(signal?.reason);
    signal?.addEventListener("abort", onAbort, { once: true });
    try {
      return await promise;
    } finally {
      signal?.removeEventListener("abort", onAbort);
    }
  }

  /** True if the server answers within `timeoutMs`, even with an error. */
  async answers(timeoutMs: number): Promise<boolean> {
    const error = await this.#ask(timeoutMs);
    if (this.signal.aborted || error?.code === Code.DeadlineExceeded) {
      return false;
    }
    return !(error instanceof UnansweredError) ||
      error.reason === "proxy" || error.reason === "refused";
  }

  /** The reason why there is no connection, or "". grpc-js reports it only to a failed call. */
  async failure(): Promise<string> {
    const state = this.client.getChannel().getConnectivityState(false);
    if (state !== grpc.connectivityState.TRANSIENT_FAILURE) return "";
    const { message = "", cause = "" } = await this.#ask(100) ?? {};
    return /Name resolution failed.*/.exec(message)?.[0] ?? `${cause}`;
  }

  /** Closes the connection; its calls fail with `reason`. Idempotent. */
  end(reason: Error): void {
    if (this.signal.aborted) return;
    this.#ended.abort(reason);
    this.client.close();
  }

  /** Calls the unknown method and returns its error. */
  async #ask(timeoutMs: number): Promise<ConveyorError | undefined> {
    const attempt = {
      path: unknownMethod,
      metadata: new grpc.Metadata(),
      options: { deadline: systemClock.nowMs() + timeoutMs },
      signals: [this.signal],
    };
    try {
      await callUnary(this.client, attempt, new Uint8Array(0));
      return undefined;
    } catch (error) {
      return asConveyorError(error);
    }
  }

  #watch(): void {
    const channel = this.client.getChannel();
    const state = channel.getConnectivityState(false);
    channel.watchConnectivityState(state, Infinity, () => {
      if (state === grpc.connectivityState.READY) this.#losses++;
      if (!this.signal.aborted) this.#watch();
    });
  }
}

/**
 * Returns `present` if it still answers. If it does not answer within a moment, a second connection is made, and the
 * first of the two that answers is returned. If neither answers, a new connection is returned, which dials at the
 * next call.
 */
export async function liveConnection(
  present: Connection,
  make: () => Connection,
  connectTimeoutMs: number,
  closed: AbortSignal,
): Promise<Connection> {
  const found = new JoinedSignal(closed);
  const { signal } = found;
  let other: Connection | undefined;
  const answering = async (connection: Connection): Promise<Connection> => {
    if (await connection.answers(servicePingTimeoutMs)) return connection;
    throw new Error("no answer");
  };
  const another = async (): Promise<Connection> => {
    await delay(answerMomentMs, undefined, { signal });
    other = make();
    if (await other.connected(connectTimeoutMs, signal)) {
      return answering(other);
    }
    throw new Error("no connection");
  };
  let live: Connection | undefined;
  try {
    live = await Promise.any([answering(present), another()]);
  } catch {
    live = closed.aborted ? present : make();
  }
  found.abort();
  if (live !== other) {
    other?.end(new Error("another connection is used"));
  }
  return live;
}
