// Pure: no I/O, no clock, no randomness.
/** Spaces the records of a function whose server answers 429, as a stage spaces its calls under a quota. */
import { Quota } from "../../../core/flow/scheduling/quota/quota.ts";

/** Answers with status 429, for each record that passes, up to which records get no pace. */
const freeRefusalShare = 0.15;
/** How many such answers a function can save up, and how many it makes up for by a pace. */
const freeRefusalsMax = 4;
const owedRefusalsMax = 16;

export class RecordPace {
  /** Undefined until a record is refused. */
  #quota: Quota | undefined;
  #refusedMs = 0;
  /** Refusals beyond the free share. Rare ones can be chance, and a pace would only cost time. */
  #owed = 0;

  /** Time until a record may start beside the running records. Infinity if one of them must end first. */
  waitMs(running: number, nowMs: number): number {
    if (!this.#quota || this.#owed <= 0) return 0;
    const restMs = this.#refusedMs + (this.#quota.pace.pauseMs(1) ?? 0) - nowMs;
    return Math.max(Math.floor(restMs), this.#quota.waitMs(running, nowMs));
  }

  began(startMs: number): void {
    this.#quota?.began({ records: 1, startMs, endMs: startMs });
  }

  passed(startMs: number, endMs: number): void {
    this.#owed = Math.max(this.#owed - freeRefusalShare, -freeRefusalsMax);
    this.#quota?.passed({ records: 1, startMs, endMs });
  }

  /** `others` counts the records that still run. */
  refused(startMs: number, endMs: number, others: number): void {
    this.#owed = Math.min(this.#owed + 1, owedRefusalsMax);
    this.#refusedMs = endMs;
    this.#quota ??= new Quota();
    this.#quota.refused({ records: 1, startMs, endMs }, others, 0);
  }
}
