// Pure: no I/O, no clock, no randomness.
/**
 * Tries smaller calls under a quota. If a service asks an API for each record, one refusal fails its whole call, and
 * the other records have used the quota in vain. But if the quota counts calls, smaller calls only lose. The stage
 * cannot see which is true, so it compares the records that pass in a second.
 *
 * For example, calls of 16 records pass 10 records a second between two refusals. The next refusals cut the calls to
 * 4 records, and then to 1. If 15 records a second pass now, calls stay small. If only 2 pass, the trial has failed.
 */
import { refusedSizeDivisor } from "./limits.ts";
import type { CountedCall } from "./pace.ts";

/** Calls that must pass before their rate counts. */
const measuredCallsMin = 3;
/** Small calls that get no refusal for this time are too slow to use up the quota. */
const quotaUnusedMs = 90_000;
/** Time after which small calls are compared with large ones again. */
const smallCallsTrialMs = 15 * 60_000;

/** The calls that have begun and passed since a refusal. */
interface Tally {
  readonly sinceMs: number;
  calls: number;
  records: number;
}

type Trial =
  | { readonly kind: "measuring" | "failed" }
  | {
    readonly kind: "small";
    readonly rateBefore: number;
    readonly sizeBefore: number;
    recordsMax: number;
  };

export class SmallCalls {
  #trial: Trial = { kind: "failed" };
  #tally: Tally = { sinceMs: -Infinity, calls: 0, records: 0 };
  #refusedMs = 0;

  get recordsMax(): number {
    return this.#trial.kind === "small" ? this.#trial.recordsMax : Infinity;
  }

  passed({ records, startMs }: CountedCall): void {
    if (startMs < this.#tally.sinceMs) return;
    this.#tally.calls++;
    this.#tally.records += records;
    const isUnused = startMs - this.#refusedMs > quotaUnusedMs;
    if (isUnused && this.#trial.kind === "small") {
      this.#trial = { kind: "failed" };
    }
  }

  refused(call: CountedCall): void {
    const { endMs: nowMs } = call;
    const { sinceMs, calls, records } = this.#tally;
    this.#refusedMs = nowMs;
    if (nowMs - sinceMs > smallCallsTrialMs) {
      return this.#begin({ kind: "measuring" }, nowMs);
    }
    if (calls < measuredCallsMin) return;
    const trial = this.#trial;
    const rate = records / (nowMs - sinceMs);
    const size = records / calls;
    const recordsMax = Math.ceil(size / refusedSizeDivisor);
    if (trial.kind === "small") {
      trial.recordsMax = Math.min(trial.recordsMax, recordsMax);
      // Under a quota of calls the rate falls with the size, and otherwise not at all. This share is between both.
      const share = (1 + size / trial.sizeBefore) / 2;
      if (rate < share * trial.rateBefore) this.#trial = { kind: "failed" };
    } else if (trial.kind === "measuring" && Math.round(size) > 1) {
      this.#begin({
        kind: "small",
        rateBefore: rate,
        sizeBefore: size,
        recordsMax,
      }, nowMs);
    }
  }

  #begin(trial: Trial, sinceMs: number): void {
    this.#trial = trial;
    this.#tally = { sinceMs, calls: 0, records: 0 };
  }
}
