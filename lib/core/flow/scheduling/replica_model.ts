// Pure: no I/O, no clock, no randomness.
/**
 * All that a stage knows about one replica: its state, its open calls, the size of a call, and its quota.
 *
 *   well      gets calls.
 *   away      is unavailable or busy. It gets no call during its rest.
 *   failing   has failed a call for an unknown cause. During its rest, it gets calls only if no other replica can.
 *   hung      has answered nothing for a whole call. As failing, but for long, and with one record at a time.
 *
 * After a rest, one call tests the replica. Any call that passes makes it well.
 */
import type { Random } from "../../../base/random.ts";
import { backoffMs } from "../../../base/retry.ts";
import type { RetrySettings } from "../../topology/types.ts";
import { CallSize, type SizeSettings } from "./call_size.ts";
import { Ceiling } from "./quota/ceiling.ts";
import { passesAfterCut } from "./limits.ts";
import { type Excess, Quota } from "./quota/quota.ts";

/** A replica that hangs is avoided for at most this time. */
const hungRestMsMax = 5 * 60_000;

type State = "well" | "away" | "failing" | "hung";

/** A call, and what its replica was doing when it began. */
export interface Call {
  readonly records: number;
  readonly startMs: number;
  endMs: number;
  /** The open calls, and their records, including this one. */
  readonly calls: number;
  readonly load: number;
  /** The number of calls that had passed. */
  readonly passes: number;
}

export class ReplicaModel {
  readonly size: CallSize;
  readonly #retry: RetrySettings;
  readonly #random: Random;
  readonly #callsMax = new Ceiling();
  readonly #quota = new Quota();
  #state: State = "well";
  /** Failures in a row that have led to this state. */
  #failures = 0;
  #restUntilMs = 0;
  #test: Call | undefined;
  #calls = 0;
  #load = 0;
  #passes = 0;
  #passedMs = -Infinity;

  constructor(size: SizeSettings, retry: RetrySettings, random: Random) {
    this.size = new CallSize(size);
    this.#retry = retry;
    this.#random = random;
  }

  get state(): State {
    return this.#state;
  }

  get failures(): number {
    return this.#failures;
  }

  get calls(): number {
    return this.#calls;
  }

  /** When the latest call has passed. */
  get passedMs(): number {
    return this.#passedMs;
  }

  /** True if another replica should get the next call. */
  isAvoided(nowMs: number): boolean {
    return (this.#state === "failing" || this.#state === "hung") &&
      (this.#test !== undefined || nowMs < this.#restUntilMs);
  }

  /** Time until the replica may get a call. Infinity if one of its calls must end first. */
  waitMs(nowMs: number): number {
    if (this.#calls >= this.#callsMax.value) return Infinity;
    switch (this.#state) {
      case "well":
        return this.#quota.waitMs(this.#calls, nowMs);
      case "away":
        return this.#test ? Infinity : Math.max(0, this.#restUntilMs - nowMs);
      case "hung":
        return this.#test ? Infinity : 0;
      case "failing":
        // The batch has its own pause before a retry.
        return this.#calls > 0 ? this.#quota.waitMs(this.#calls, nowMs) : 0;
    }
  }

  /** How many of the wanted records the next call gets. */
  recordsOf(wanted: number): number {
    if (this.#state === "hung") return 1;
    const allowed = Math.min(wanted, this.#quota.recordsMax);
    return this.size.of(allowed, this.#calls + 1);
  }

  /** True if no call has passed since this one began. */
  isSilentSince(call: Call): boolean {
    return this.#passes === call.passes;
  }

  begin(records: number, startMs: number): Call {
    const call: Call = {
      records,
      startMs,
      endMs: startMs,
      calls: ++this.#calls,
      load: this.#load += records,
      passes: this.#passes,
    };
    if (this.#state !== "well") this.#test = call;
    this.#quota.began(call);
    this.size.began(records, call.calls);
    return call;
  }

  /** Every call ends here, whatever its outcome. So no outcome can leave a test open. */
  end(call: Call, endMs: number): void {
    call.endMs = endMs;
    this.#calls--;
    this.#load -= call.records;
    if (this.#test === call) this.#test = undefined;
  }

  passed(call: Call): void {
    const { records, load, startMs, endMs } = call;
    this.#passes++;
    this.#passedMs = endMs;
    this.recover();
    if (records === 0) return;
    this.size.passed(records, load, endMs - startMs);
    this.#quota.passed(call);
    this.#callsMax.passed(this.#calls + 1, this.#calls + 2);
  }

  recover(): void {
    this.#state = "well";
    this.#failures = 0;
    this.#test = undefined;
  }

  /** Notes that the replica is unavailable or busy. It can have asked for `leastMs`. Returns true if a new rest begins. */
  away(nowMs: number, leastMs = 0): boolean {
    const isNew = this.#rest("away", nowMs, (n) => {
      const ms = this.#quota.pace.pauseMs(n) ?? this.#backoffMs(n);
      return Math.min(ms, this.#retry.maxBackoffMs);
    });
    this.#restUntilMs = Math.max(this.#restUntilMs, nowMs + leastMs);
    if (leastMs > 0) this.#quota.askedToWait();
    return isNew;
  }

  /** Learns from the answer "busy". `before` counts the earlier refusals of the same records. */
  refused(call: Call, before: number): Excess {
    return this.#quota.refused(call, this.#calls, before);
  }

  /** Notes a failure of the replica, of the size, or of one of so many records. */
  failed(call: Call, records: number): void {
    const { startMs, endMs } = call;
    // It has used the quota all the same.
    this.#quota.pace.passed(call);
    this.size.failed(records, endMs - startMs);
    this.#rest("failing", endMs, (n) => this.#backoffMs(n));
  }

  /** Notes that a call took too long for a proxy, or for the service. */
  cut(call: Call): void {
    this.size.cut(call.records, call.endMs - call.startMs);
    this.failed(call, 1);
  }

  /** Notes that the router has stopped waiting for a call. */
  timedOut(call: Call): void {
    const ms = call.endMs - call.startMs, passes = this.#passes - call.passes;
    const restMs = (n: number): number => Math.min(hungRestMsMax, ms * 2 ** n);
    this.size.cut(call.records, this.#retry.attemptTimeoutMs);
    if (passes === 0) return void this.#rest("hung", call.endMs, restMs);
    // The calls before this one have used up its time, so the replica has fewer workers than calls.
    const isQueued = call.records === 1 && 2 * this.size.longestMs > ms;
    if (isQueued && passes < call.calls - 1) {
      this.#callsMax.lower(passes, passesAfterCut);
    }
    this.failed(call, 1);
  }

  #backoffMs(failures: number): number {
    return backoffMs(this.#retry, failures, this.#random);
  }

  #rest(
    state: State,
    nowMs: number,
    ms: (failures: number) => number,
  ): boolean {
    if (state !== this.#state) this.#failures = 0;
    // Calls that were open together also fail together. They count as one failure.
    else if (nowMs < this.#restUntilMs) return false;
    this.#state = state;
    this.#restUntilMs = nowMs + ms(++this.#failures);
    return true;
  }
}
