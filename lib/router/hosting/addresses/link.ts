/**
 * The connections to one replica. A balancer can hide several pods behind one address, and chooses a pod for each
 * connection. So slow calls that are open at the same time use different connections.
 *
 * For example, three calls of 200 ms overlap. The first takes the main connection, and the others open a branch each.
 * Later calls take the first connection that is free. If calls stop overlapping, the branches are idle, and close.
 *
 * Streams and questions use the main connection. So it alone stands for the replica, and a branch can close whenever
 * it has no call.
 */
import { systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  UnansweredError,
} from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import type { ChannelPool } from "../../../core/net/channel_pool.ts";
import type { CallBytes } from "../../../core/flow/calls/stage_ports.ts";

/** Connections to one replica. Further calls share them. */
export const connectionsMax = 32;
/**
 * Calls that are quicker on average share one connection, on which they need fewer system calls. The single `Lookup`
 * calls of a batch share their time.
 */
const slowCallMs = 10;
/** Time for which a call waits for a further connection. After that, it shares an open one. */
const branchWaitMs = 500;
/** Time without new connections to a replica after one has failed its check. */
const branchPauseMs = 5_000;
/** Time without calls after which a further connection is closed. */
export const branchIdleMs = 30_000;
/** Age at which a further connection is replaced, so that new pods behind a balancer get calls. */
export const branchAgeMs = 120_000;
/** The time for which grpc-js keeps a timer after it has begun to connect, and a little more. */
const connectTimerMs = 300;

export interface LinkParts {
  readonly url: string;
  /** Makes the pool for one connection. */
  readonly newPool: () => ChannelPool;
  /** True if the server at the end of a branch may get calls. */
  readonly isFit: (pool: ChannelPool) => Promise<boolean>;
}

interface Connection {
  readonly pool: ChannelPool;
  /** Its open calls with records. */
  calls: number;
}

interface Branch extends Connection {
  state: "opening" | "ready" | "retired";
  readonly openedMs: number;
  usedMs: number;
  /** Its first check. */
  opened?: Promise<void>;
}

export class Link {
  readonly url: string;
  /** It has only the main connection. */
  readonly pool: ChannelPool;
  /** Open calls and streams. A replica that has left its name finishes them. */
  uses = 0;
  /** When the last call ended. */
  calledMs = -Infinity;
  readonly #parts: LinkParts;
  readonly #main: Connection;
  readonly #branches: Set<Branch> = new Set();
  #isPinned = false;
  #isChecking = false;
  /** The moving average of the time for an answer. */
  #callMs = slowCallMs;
  /** When a branch last failed its check. */
  #refusedMs = -Infinity;

  constructor(parts: LinkParts) {
    this.#parts = parts;
    this.url = parts.url;
    this.pool = parts.newPool();
    this.#main = { pool: this.pool, calls: 0 };
  }

  /** Changes with each new main connection. */
  readonly incarnation = (): number => this.pool.incarnation(this.url);

  readonly call: CallBytes = async (method, request, limits) => {
    const hasRecords = limits.records > 0;
    const spreads = this.#main.calls > 0 && hasRecords && !this.#isPinned &&
      this.#callMs >= slowCallMs;
    this.uses++;
    const opening = spreads && this.#openIfBusy();
    if (opening && !limits.isRated) await inTime(branchWaitMs, opening);
    const connection = spreads ? this.#leastBusy() : this.#main;
    if (hasRecords) connection.calls++;
    const startMs = systemClock.monotonicMs();
    try {
      const answer =
        await (isBranch(connection)
          ? this.#callBranch(connection, method, request, limits)
          : this.pool.call(this.url, method, request, limits));
      this.calledMs = systemClock.monotonicMs();
      if (hasRecords) {
        const ms = (this.calledMs - startMs) / (limits.parts ?? 1);
        this.#callMs += (ms - this.#callMs) / 16;
      }
      return answer;
    } catch (error) {
      this.calledMs = systemClock.monotonicMs();
      // A refused token says nothing about the records, so it counts as an outage.
      if (!hasCode(error, Code.PermissionDenied)) throw error;
      throw new ConveyorError(Code.Unauthenticated, error.message, {
        cause: error,
      });
    } finally {
      if (hasRecords) connection.calls--;
      this.uses--;
    }
  };

  /** All later calls use the main connection, and so reach one pod. */
  pin(): void {
    this.#isPinned = true;
  }

  /** Closes the branches that are idle, old or retired, and checks the others. */
  async tend(nowMs: number): Promise<void> {
    for (const branch of this.#branches) {
      const isIdle = branch.calls === 0 && nowMs - branch.usedMs > branchIdleMs;
      const isOld = nowMs - branch.openedMs > branchAgeMs;
      if (isIdle || isOld) branch.state = "retired";
      if (branch.state === "retired" && branch.calls === 0) {
        this.#branches.delete(branch);
        void branch.pool.close();
      }
    }
    if (this.#isChecking) return;
    this.#isChecking = true;
    // In turn, as all branches can lead to one server with few threads.
    for (const branch of [...this.#branches]) {
      if (branch.state === "ready") await this.#check(branch);
    }
    this.#isChecking = false;
  }

  /** Idempotent. */
  async close(): Promise<void> {
    this.pin();
    // A channel of grpc-js that is closed while it connects leaves a timer behind.
    const opening = [...this.#branches].flatMap(({ state, opened }) =>
      state === "opening" ? [opened] : []
    );
    if (opening.length > 0) await inTime(connectTimerMs, Promise.all(opening));
    const all = [this.#main, ...this.#branches];
    await Promise.all(all.map(({ pool }) => pool.close()));
  }

  /** Opens a branch if no connection is free. Returns a promise if the call should wait for it. */
  #openIfBusy(): Promise<void> | undefined {
    const nowMs = systemClock.monotonicMs(), calmMs = nowMs - this.#refusedMs;
    const mayOpen = this.#branches.size + 1 < connectionsMax &&
      calmMs >= branchPauseMs;
    if (!mayOpen || this.#leastBusy().calls === 0) return undefined;
    const opened = this.#open(nowMs);
    // A server that limits its connections must not delay calls again and again.
    return calmMs >= branchAgeMs ? opened : undefined;
  }

  #leastBusy(): Connection {
    let least = this.#main;
    for (const each of this.#branches) {
      if (each.state === "ready" && each.calls < least.calls) least = each;
    }
    return least;
  }

  #open(nowMs: number): Promise<void> {
    const branch: Branch = {
      pool: this.#parts.newPool(),
      calls: 0,
      state: "opening",
      openedMs: nowMs,
      usedMs: nowMs,
    };
    this.#branches.add(branch);
    return branch.opened = this.#check(branch);
  }

  async #check(branch: Branch): Promise<void> {
    const isFit = await this.#parts.isFit(branch.pool);
    if (branch.state === "retired") return;
    branch.state = isFit ? "ready" : "retired";
    if (!isFit) this.#refusedMs = systemClock.monotonicMs();
  }

  async #callBranch(
    branch: Branch,
    ...[method, request, limits]: Parameters<CallBytes>
  ): Promise<Uint8Array> {
    const { pool } = branch, { url } = this;
    try {
      return await pool.call(url, method, request, limits);
    } catch (error) {
      // The next branch may lead to a better pod.
      if (hasCode(error, Code.Unavailable, Code.DeadlineExceeded)) {
        branch.state = "retired";
      }
      if (error instanceof UnansweredError && error.reason === "unsent") {
        return await this.pool.call(url, method, request, limits);
      }
      throw error;
    } finally {
      branch.usedMs = systemClock.monotonicMs();
    }
  }
}

function isBranch(connection: Connection): connection is Branch {
  return "state" in connection;
}
