/**
 * The hold and the epoch of a partition. Few partitions have either.
 *
 * The hold is a range of sequence numbers with refused records that may be sent again. The offset
 * cannot pass it. The epoch is the number of the command that last reset the partition. It keeps a
 * router that took records before the reset from raising the offset again.
 */
import { snapshotPartitions } from "../limits.ts";
import type {
  SnapshotEntry,
  SourceHolds,
} from "../../../../proto/messages/state.ts";
import { OrderedTable } from "./ordered_table.ts";
import {
  allPartitions,
  type PartitionRange,
  type PartitionTable,
  writableTable,
} from "./partition_table.ts";
import type { Aggregate, SnapshotEntries } from "./types.ts";
import { putUint64, putWhole, uint64Of, wholeOf } from "./uint64_words.ts";

/** A range of sequence numbers, both ends included, that contains refused records. */
export interface Hold {
  readonly first: bigint;
  readonly last: bigint;
}

export interface PartitionHold {
  readonly hold: Hold | undefined;
  /** 0 if the partition was never reset. */
  readonly epoch: number;
}

/** Read access to holds and epochs. */
export interface PartitionHoldsView {
  /** Number of partitions with a hold or an epoch. */
  readonly size: number;
  /** Undefined if the partition was never reset and has no hold. */
  get(sourceId: string, partition: number): PartitionHold | undefined;
  /** The partitions of a source that have a hold or an epoch, in order. */
  list(
    sourceId: string,
    range?: PartitionRange,
  ): readonly (PartitionHold & { partition: number })[];
}

/**
 * 32-bit words in a row. The row has the first and the last number of the hold, and the epoch, each as
 * a low and a high word. Without a hold, the last number is lower than the first.
 */
const rowWords = 6;
const firstAt = 0;
const lastAt = 2;
const epochAt = 4;
const noHold: Hold = { first: 1n, last: 0n };

/** Buffers for the row to write and the row last read. */
const fresh = new Uint32Array(rowWords);
const known = new Uint32Array(rowWords);

/** The holds and epochs, by source and partition. */
export class PartitionHolds implements Aggregate, PartitionHoldsView {
  readonly #tables: OrderedTable<PartitionTable> = new OrderedTable();
  /** The current epoch of snapshots. It is unrelated to the epochs of partitions. */
  #epoch = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(sourceId: string, partition: number): PartitionHold | undefined {
    const table = this.#tables.get(sourceId);
    return table?.get(partition, known) ? rowOf(known) : undefined;
  }

  list(
    sourceId: string,
    { first, count }: PartitionRange = allPartitions,
  ): (PartitionHold & { partition: number })[] {
    const table = this.#tables.get(sourceId);
    const words = new Uint32Array(rowWords);
    return table
      ? Array.from(table.walk(words, first).take(count), (partition) => ({
        partition,
        ...rowOf(words),
      }))
      : [];
  }

  /** Replaces the hold and the epoch of a partition. */
  set(sourceId: string, partition: number, row: PartitionHold): void {
    const { hold = noHold, epoch } = row;
    const table = this.#tables.get(sourceId);
    const before = table?.size ?? 0;
    if (epoch === 0 && hold === noHold) {
      if (!table?.get(partition, known)) return;
      const own = this.#writable(sourceId, table);
      own.delete(partition);
      if (own.size === 0) this.#tables.delete(sourceId);
      this.#size--;
      return;
    }
    putUint64(fresh, firstAt, hold.first);
    putUint64(fresh, lastAt, hold.last);
    putWhole(fresh, epochAt, epoch);
    const own = this.#writable(sourceId, table);
    own.set(partition, fresh);
    this.#size += own.size - before;
  }

  /** Cuts a hold to the part above `offset`, because all records up to `offset` are settled. */
  pass(sourceId: string, partition: number, offset: bigint): void {
    const row = this.get(sourceId, partition);
    if (row?.hold === undefined || row.hold.first > offset) return;
    this.set(sourceId, partition, { ...row, hold: above(row.hold, offset) });
  }

  freeze(epoch: number): SnapshotEntries {
    this.#epoch = epoch;
    return entriesOf(this.#tables.fork().entries());
  }

  load({ partitionHolds }: SnapshotEntry): boolean {
    if (!partitionHolds) return false;
    for (const { partition, ...row } of rowsIn(partitionHolds)) {
      this.set(partitionHolds.sourceId, partition, row);
    }
    return true;
  }

  #writable(
    sourceId: string,
    table: PartitionTable | undefined,
  ): PartitionTable {
    return writableTable(this.#tables, sourceId, table, rowWords, this.#epoch);
  }
}

/** The part of a hold above an offset, if any. */
export function above(
  hold: Hold | undefined,
  offset: bigint | undefined,
): Hold | undefined {
  if (hold === undefined || offset === undefined || hold.first > offset) {
    return hold;
  }
  return hold.last > offset
    ? { first: offset + 1n, last: hold.last }
    : undefined;
}

/** The rows of a message, whose lists must have the same length. */
export function* rowsIn(
  { partitions, first, last, epochs }: SourceHolds,
): Generator<PartitionHold & { readonly partition: number }, void, void> {
  for (const [at, partition] of partitions.entries()) {
    const hold = { first: first[at]!, last: last[at]! };
    yield {
      partition,
      hold: hold.first <= hold.last ? hold : undefined,
      epoch: epochs[at]!,
    };
  }
}

function rowOf(words: Uint32Array): PartitionHold {
  const first = uint64Of(words[firstAt]!, words[firstAt + 1]!);
  const last = uint64Of(words[lastAt]!, words[lastAt + 1]!);
  return {
    hold: first <= last ? { first, last } : undefined,
    epoch: wholeOf(words[epochAt]!, words[epochAt + 1]!),
  };
}

function* entriesOf(
  tables: Iterable<[string, PartitionTable]>,
): SnapshotEntries {
  const words = new Uint32Array(rowWords);
  for (const [sourceId, table] of tables) {
    let entry = emptyEntry(sourceId);
    for (const partition of table.walk(words)) {
      const { hold = noHold, epoch } = rowOf(words);
      entry.partitions.push(partition);
      entry.first.push(hold.first);
      entry.last.push(hold.last);
      entry.epochs.push(epoch);
      if (entry.partitions.length < snapshotPartitions) continue;
      yield { partitionHolds: entry };
      entry = emptyEntry(sourceId);
    }
    if (entry.partitions.length > 0) yield { partitionHolds: entry };
  }
}

function emptyEntry(sourceId: string): SourceHolds {
  return { sourceId, partitions: [], first: [], last: [], epochs: [] };
}
