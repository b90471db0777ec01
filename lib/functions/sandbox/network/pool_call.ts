/**
 * One call of the router. It gives each free place the next record, and runs the records of a key one after the
 * other. It regularly asks the router whether to go on. With two places and the records 1 to 4:
 *
 *   1 and 2 start. 2 is slow, so 3 and 4 follow 1 in its place.
 *   That place is now free. The router has more records, so the call ends with the result of 1.
 *   The next call has 2 to 8. 2 still runs, 3 and 4 have their results, and 5 starts.
 *
 * No new record starts while one waits after an outage, so that record gets the next token of a quota.
 * Neither does a record start behind one that has halted.
 */
import { systemClock } from "../../../base/clock.ts";
import { backoffMs } from "../../../base/retry.ts";
import type { CallOrder, Steering } from "../../network_protocol.ts";
import { functionBatchMsMax, functionKeptBytesMax } from "../limits.ts";
import { type Job, sizeOf } from "./jobs.ts";
import type { RecordPool } from "./record_pool.ts";

/** Time between two questions of a function with `hosts` to the router, during a call. */
const functionAskMs = 50;
/** A call that asks for more records gets its own again. So a large call asks later, to send at most so many. */
const resentRecordsPerMs = 20;

export interface Call {
  readonly jobs: readonly Job[];
  /** Runs the record with this index in the pool. */
  readonly run: (i: number) => Promise<void>;
  readonly ask: Steering;
}

export class PoolCall {
  readonly #pool: RecordPool;
  readonly #call: Call;
  readonly #startMs = systemClock.monotonicMs();
  /** The records whose key is free, with the first at the end. */
  readonly #ready: number[] = [];
  /** The next record with the same key, until it is ready. */
  readonly #successors: Map<number, number> = new Map();
  readonly #running: Map<Job, number> = new Map();
  /** The records that have met an outage in this call, and wait. */
  readonly #failed: Set<number> = new Set();
  /** The first record with a Halt. */
  #halted = Infinity;
  #resultBytes = 0;
  #order: CallOrder = { kind: "go on" };
  #askMs = this.#startMs + functionAskMs;
  /** Until then, a record that runs again has the server to itself. */
  #heldUntilMs = 0;
  /** Once defined, records start only while one of these runs. */
  #last: Set<Job> | undefined;
  #wake = (): void => {};

  constructor(pool: RecordPool, call: Call) {
    this.#pool = pool;
    this.#call = call;
    const lastOfKey = new Map<string, number>();
    call.jobs.forEach((job, i) => {
      const last = lastOfKey.get(job.key);
      // If the result of an earlier record was dropped, that record must not be the last of its key to run.
      if (last !== undefined) job.result = undefined;
      this.#resultBytes += sizeOf(job);
      if (job.result) return;
      if (job.halt) this.#halted = Math.min(this.#halted, i);
      else if (pool.running.has(job)) this.#running.set(job, i);
      else if (last === undefined) this.#ready.push(i);
      else this.#successors.set(last, i);
      if (job.key !== "") lastOfKey.set(job.key, i);
    });
    this.#ready.reverse();
  }

  /** Resolves when the call should be answered, with true if its first record waits after an outage. */
  async run(): Promise<boolean> {
    const pool = this.#pool;
    pool.onEnd = (job) => this.#ended(job);
    for (;;) {
      if (this.#next() !== undefined) await pool.requests.ready();
      const nowMs = systemClock.monotonicMs();
      if (nowMs >= this.#askMs) this.#ask(nowMs);
      if (this.#order.kind === "answer") return false;
      const next = this.#next();
      if (this.#isOver(next)) return this.#failed.has(0);
      const waitMs = next === undefined ? Infinity : this.#waitMs(next, nowMs);
      if (waitMs <= 0) this.#start(next!, nowMs);
      else await this.#sleep(waitMs, this.#askMs - nowMs);
    }
  }

  /** If nothing runs after an outage, the stage does the waiting, because it shows the reason to operators. */
  #isOver(next: number | undefined): boolean {
    if (next !== undefined && this.#failed.size === 0) return false;
    // Records of other calls can hold all places, and they make progress only during a call.
    if (this.#pool.isFull && this.#ready.at(-1) === 0) return false;
    const isLast = this.#order.kind === "finish" || this.#failed.has(0) ||
      this.#call.jobs.length === 0;
    return (isLast ? this.#pool.running : this.#running).size === 0;
  }

  /** The record that starts next. Undefined if none may. */
  #next(): number | undefined {
    if (this.#last?.size === 0 || this.#pool.isFull) return undefined;
    if (this.#failed.size > 0) return Math.min(...this.#failed);
    const next = this.#ready.at(-1);
    if (next === undefined || next > this.#halted) return undefined;
    const hasRoom = next === 0 || this.#resultBytes < functionKeptBytesMax;
    return hasRoom ? next : undefined;
  }

  #waitMs(i: number, nowMs: number): number {
    const job = this.#call.jobs[i]!;
    const dueMs = this.#failed.has(i) ? this.#retryMs(job) : this.#heldUntilMs;
    return Math.max(dueMs - nowMs, this.#pool.waitMs(job, nowMs));
  }

  /** The time at which a failed record runs again. Infinity if the stage must decide about it. */
  #retryMs({ failure }: Job): number {
    const { outage, count, endMs } = failure!;
    const { retry } = this.#order;
    if (!retry || count >= retry.maxAttempts && !outage.isRefusal) {
      return Infinity;
    }
    if (outage.untilMs > endMs) return outage.untilMs;
    return endMs + backoffMs(retry, count, () => 0);
  }

  #start(i: number, nowMs: number): void {
    const job = this.#call.jobs[i]!;
    if (!this.#failed.delete(i)) this.#ready.pop();
    if (job.failure?.outage.isRefusal && !this.#pool.openLimit.holds(nowMs)) {
      // Another refusal would take about as long as the last one.
      this.#heldUntilMs = nowMs + 2 * (job.failure.endMs - job.failure.startMs);
    }
    this.#running.set(job, i);
    void this.#call.run(i);
  }

  #ended(job: Job): void {
    const i = this.#running.get(job);
    this.#wake();
    if (i === undefined) return;
    this.#running.delete(job);
    this.#last?.delete(job);
    if (job.halt) {
      this.#halted = Math.min(this.#halted, i);
      return;
    }
    if (!job.result) return void this.#failed.add(i);
    this.#resultBytes += sizeOf(job);
    const next = this.#successors.get(i);
    if (next === undefined) return;
    this.#successors.delete(i);
    const at = this.#ready.findLastIndex((each) => each > next) + 1;
    this.#ready.splice(at, 0, next);
  }

  #ask(nowMs: number): void {
    const { jobs, ask } = this.#call;
    this.#askMs = nowMs + functionAskMs;
    if (this.#order.kind === "finish") return;
    const ageMs = nowMs - this.#startMs;
    const state = {
      hasResults: jobs[0]?.result !== undefined && ageMs >= functionBatchMsMax,
      hasRoom: this.#hasRoom && ageMs >= jobs.length / resentRecordsPerMs,
    };
    const isOverdue = this.#pool.hasOverdue(nowMs) && this.#running.size > 0;
    this.#order = isOverdue ? { kind: "finish" } : ask(state);
    if (this.#order.kind === "finish") this.#last = new Set();
    if (this.#order.kind === "finish soon") {
      this.#last ??= new Set(this.#running.keys());
    }
  }

  /** If most records wait for their key, further ones would only wait too. */
  get #hasRoom(): boolean {
    return !this.#pool.isFull && this.#ready.length + this.#failed.size === 0 &&
      this.#halted === Infinity && this.#resultBytes < functionKeptBytesMax &&
      2 * this.#successors.size <= this.#call.jobs.length;
  }

  /** Ends early if a record ends. A wait for a time does not count towards the function's timeout. */
  async #sleep(waitMs: number, askInMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const timer = setTimeout(resolve, Math.min(waitMs, askInMs));
    await (waitMs < Infinity ? this.#pool.requests.waitFor(promise) : promise);
    clearTimeout(timer);
  }
}
