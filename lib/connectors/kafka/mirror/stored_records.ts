/**
 * The records that each partition has confirmed in a write that the stage will retry. The last position of a
 * partition cannot say that: a record can have several messages, and the rows of a copy share their position.
 */
import type { BatchView } from "../../../core/records/batch_view.ts";
import { changeEntry } from "../../../core/records/table_change.ts";
import { partitionKey } from "../produce_request.ts";
import type { PartitionPlace } from "./partition_log.ts";

export class StoredRecords {
  /** By `partitionKey`. */
  readonly #names = new Map<string, Set<string>>();
  /** True if the present write has skipped a record. */
  #isRetry = false;

  /** `confirmed` has the indexes of the records that this write has stored with all their messages. */
  endWrite(
    batch: BatchView,
    confirmed: Iterable<readonly [PartitionPlace, readonly number[]]>,
    mayComeAgain: boolean,
  ): void {
    if (!mayComeAgain && !this.#isRetry) return this.#names.clear();
    this.#isRetry = false;
    for (const [{ topic, partition }, records] of confirmed) {
      const key = partitionKey(topic, partition);
      const names = this.#names.get(key) ?? new Set();
      for (const i of records) names.add(nameOf(batch, i));
      this.#names.set(key, names);
    }
  }

  /** The caller writes any other record. That can replace a row, so the records after it must be written too. */
  has(
    { topic, partition }: PartitionPlace,
    batch: BatchView,
    i: number,
  ): boolean {
    if (this.#names.size === 0) return false;
    const key = partitionKey(topic, partition);
    if (this.#names.get(key)?.has(nameOf(batch, i))) {
      return this.#isRetry = true;
    }
    this.#names.delete(key);
    return false;
  }
}

function nameOf(batch: BatchView, i: number): string {
  const position = batch.metadata(i)[changeEntry.position];
  return `${position} ${batch.idempotencyKey(i).toBase64()}`;
}
