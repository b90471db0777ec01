/**
 * The last record that each partition has confirmed with all its messages. The position in the log cannot say
 * that, because a record can have several messages, and a function can give several records one position. So
 * without this memory, the retry of a batch repeats the last change of each partition.
 */
import type { BatchView } from "../../../../data/batch_view.ts";
import { changeEntry } from "../../../../data/table_change.ts";
import { partitionKey } from "../produce_request.ts";
import type { PartitionPlace } from "./partition_log.ts";

export class LastRecords {
  readonly #names = new Map<string, string>();

  note(
    { topic, partition }: PartitionPlace,
    batch: BatchView,
    i: number,
  ): void {
    this.#names.set(partitionKey(topic, partition), nameOf(batch, i));
  }

  /** If it is another record, the caller writes that one, so the noted record is no longer the last. */
  isLast(
    { topic, partition }: PartitionPlace,
    batch: BatchView,
    i: number,
  ): boolean {
    const key = partitionKey(topic, partition), name = this.#names.get(key);
    if (name !== undefined && name === nameOf(batch, i)) return true;
    this.#names.delete(key);
    return false;
  }
}

function nameOf(batch: BatchView, i: number): string {
  const position = batch.metadata(i)[changeEntry.position];
  return `${position} ${batch.idempotencyKey(i).toBase64()}`;
}
