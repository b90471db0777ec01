// Pure: no I/O, no clock, no randomness.
/** Counts the findings of one table, and decides how to repair it. */
import type { RowKey } from "../../contract/inspection.ts";
import type { ComparisonEvent } from "./comparison.ts";

/** Wrong rows of a table that are repaired by their keys. With more, the table is copied again. */
export const verifyRepairKeysMax = 1_000;
/** Busy rows of a table that a proof of `cutover` lists. With more, the switch verifies the whole table. */
export const cutoverBusyKeysMax = 10_000;

export type Repair =
  | { readonly kind: "none" | "copy" }
  | { readonly kind: "keys"; readonly keys: readonly RowKey[] };

export class Tally {
  readonly counts = { rows: 0, missing: 0, extra: 0, different: 0, busy: 0 };
  readonly #keys: RowKey[] = [];
  readonly #busy: RowKey[] = [];
  #needsCopy = false;
  #isTargetEmpty = false;

  get wrong(): number {
    const { missing, extra, different } = this.counts;
    return missing + extra + different;
  }

  /** The keys of the busy rows. Undefined if they are too many. */
  get busy(): readonly RowKey[] | undefined {
    return this.counts.busy > cutoverBusyKeysMax ? undefined : this.#busy;
  }

  /** An empty target may have lost its table, which only a copy creates. */
  get repair(): Repair {
    if (this.wrong === 0) return { kind: "none" };
    return this.#needsCopy || this.#isTargetEmpty
      ? { kind: "copy" }
      : { kind: "keys", keys: this.#keys };
  }

  add(event: Exclude<ComparisonEvent, { kind: "activity" }>): void {
    if (event.kind === "scanned") {
      this.counts.rows = event.rows;
      this.#isTargetEmpty = event.targetRows === 0;
      return;
    }
    this.counts[event.verdict]++;
    if (event.verdict === "busy") {
      return void (this.busy && this.#busy.push(event.key));
    }
    this.#needsCopy ||= event.needsCopy || this.wrong > verifyRepairKeysMax;
    if (!this.#needsCopy) this.#keys.push(event.key);
  }
}
