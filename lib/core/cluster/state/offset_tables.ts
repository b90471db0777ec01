/**
 * Offsets of partitions, by source. They never decrease, except by a reset. Each offset is a row of
 * four words in a PartitionTable, not an object, so a million offsets need about 30 MB.
 */
import { snapshotPartitions } from "../limits.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import type { OffsetTable } from "../../../../proto/messages/state.ts";
import { OrderedTable } from "./ordered_table.ts";
import {
  allPartitions,
  type PartitionRange,
  type PartitionTable,
  writableTable,
} from "./partition_table.ts";
import {
  compareUint64,
  putUint64,
  putWhole,
  uint64Of,
  wholeOf,
} from "./uint64_words.ts";

/** The committed offset of a partition. */
export interface PartitionOffset {
  readonly partition: number;
  /** All records up to this sequence number are settled, itself included. */
  readonly offset: bigint;
  /** Time of the commit by the leader's clock, in ms since 1970. */
  readonly committedAtMs: number;
}

/** Words of a row: the offset, low and high, then the time in ms, low and high. */
const rowWords = 4;
const offsetAt = 0;
const timeAt = 2;

/** Buffers for the row to write and the row last read. */
const fresh = new Uint32Array(rowWords);
const known = new Uint32Array(rowWords);

/** Offset tables by key. The key names a source, or a source together with a group. */
export class OffsetTables {
  readonly #tables: OrderedTable<PartitionTable> = new OrderedTable();
  #epoch = 0;
  #size = 0;

  /** Number of partitions with an offset, over all keys. */
  get size(): number {
    return this.#size;
  }

  /** Raises an offset, unless the committed one is higher or equal. */
  raise(
    key: string,
    partition: number,
    offset: bigint,
    atMs: number,
  ): "raised" | "same" | "lower" {
    putUint64(fresh, offsetAt, offset);
    const table = this.#tables.get(key);
    if (table?.get(partition, known)) {
      const order = compareUint64(fresh, known, offsetAt);
      if (order <= 0) return order < 0 ? "lower" : "same";
    } else this.#size++;
    putWhole(fresh, timeAt, atMs);
    this.#writable(key, table).set(partition, fresh);
    return "raised";
  }

  /** Replaces the committed offset, even by a lower one. Undefined deletes it. */
  reset(
    key: string,
    partition: number,
    offset: bigint | undefined,
    atMs: number,
  ): void {
    const table = this.#tables.get(key);
    if (table?.get(partition, known)) {
      const own = this.#writable(key, table);
      own.delete(partition);
      if (own.size === 0) this.#tables.delete(key);
      this.#size--;
    }
    if (offset !== undefined) this.raise(key, partition, offset, atMs);
  }

  get(key: string, partition: number): PartitionOffset | undefined {
    const table = this.#tables.get(key);
    return table?.get(partition, known) ? rowOf(partition, known) : undefined;
  }

  /** The committed offsets of a key, in order of their partitions. */
  list(key: string, range?: PartitionRange): PartitionOffset[] {
    const table = this.#tables.get(key);
    return table ? rowsOf(table, range) : [];
  }

  /** Number of `partitions` without an offset. */
  missing(key: string, partitions: readonly number[]): number {
    const table = this.#tables.get(key);
    if (!table) return new Set(partitions).size;
    return new Set(partitions.filter((each) => !table.get(each, known))).size;
  }

  /** The keys that start with `prefix`, sorted, with their offsets. */
  *withPrefix(prefix: string): Generator<[string, PartitionOffset[]]> {
    for (const [key, table] of this.#tables.entriesFrom(prefix)) {
      if (!key.startsWith(prefix)) return;
      yield [key, rowsOf(table)];
    }
  }

  /** The tables as they are now. Later writes belong to `epoch` and do not change the result. */
  freeze(epoch: number): Iterable<[string, PartitionTable]> {
    this.#epoch = epoch;
    return this.#tables.fork().entries();
  }

  /** Loads rows that `offsetEntries` wrote. */
  load(key: string, entry: OffsetTable): void {
    const { partitions, offsets, committedAtMs } = entry;
    const table = this.#writable(key, this.#tables.get(key));
    const before = table.size;
    let partition = 0;
    for (let i = 0; i < partitions.length; i++) {
      partition += partitions[i]!;
      putUint64(fresh, offsetAt, offsets[i]!);
      putUint64(fresh, timeAt, committedAtMs[i]!);
      table.set(partition, fresh);
    }
    this.#size += table.size - before;
  }

  #writable(key: string, table: PartitionTable | undefined): PartitionTable {
    return writableTable(this.#tables, key, table, rowWords, this.#epoch);
  }
}

function rowOf(partition: number, words: Uint32Array): PartitionOffset {
  return {
    partition,
    offset: uint64Of(words[offsetAt]!, words[offsetAt + 1]!),
    committedAtMs: wholeOf(words[timeAt]!, words[timeAt + 1]!),
  };
}

function rowsOf(
  table: PartitionTable,
  { first, count } = allPartitions,
): PartitionOffset[] {
  const words = new Uint32Array(rowWords);
  const rows: PartitionOffset[] = [];
  for (const partition of table.walk(words, first)) {
    if (rows.length === count) break;
    rows.push(rowOf(partition, words));
  }
  return rows;
}

/** The source and group that the offsets of a snapshot entry belong to. */
export interface OffsetOwner {
  readonly sourceId: string;
  /** Empty for the offsets of the source itself. */
  readonly groupId: string;
}

/** Buffers for the rows of one snapshot entry. All tables share them. */
const entryPartitions = new Uint32Array(snapshotPartitions);
const entryWords = new Uint32Array(snapshotPartitions * rowWords);

/**
 * Serializes the rows of a table as SnapshotEntry messages, with the OffsetTable in field `field`.
 * There can be a million rows, and the codec would create two bigints for each, so this function
 * writes the wire format itself.
 */
export function* offsetEntries(
  field: number,
  owner: OffsetOwner,
  table: PartitionTable,
): Generator<Uint8Array> {
  const words = new Uint32Array(rowWords);
  const rows = table.walk(words);
  for (let left = table.size; left > 0; left -= snapshotPartitions) {
    const count = Math.min(left, snapshotPartitions);
    // The buffers are filled and written without a yield in between, because all tables share them.
    for (let i = 0; i < count; i++) {
      entryPartitions[i] = rows.next().value!;
      entryWords.set(words, i * rowWords);
    }
    yield entryOf(field, owner, count);
  }
}

/** The tag of a length-delimited field: a string, a message or packed values. */
const delimited = (field: number): number => field << 3 | 2;

function entryOf(
  field: number,
  { sourceId, groupId }: OffsetOwner,
  count: number,
): Uint8Array {
  const chars = sourceId.length + groupId.length;
  const writer = new WireWriter(64 + 3 * chars + 16 * count);
  writer.uint32(delimited(field)).fork();
  writer.uint32(delimited(1)).string(sourceId);
  writer.uint32(delimited(2)).fork();
  let before = 0;
  for (let i = 0; i < count; i++) {
    writer.uint32(entryPartitions[i]! - before);
    before = entryPartitions[i]!;
  }
  writer.ldelim();
  writeColumn(writer, 3, offsetAt, count);
  writeColumn(writer, 4, timeAt, count);
  if (groupId !== "") writer.uint32(delimited(5)).string(groupId);
  return writer.ldelim().finish();
}

/** Writes the uint64 at `at` of each row as packed field `field`. */
function writeColumn(
  writer: WireWriter,
  field: number,
  at: number,
  count: number,
): void {
  writer.uint32(delimited(field)).fork();
  for (let i = at; i < count * rowWords; i += rowWords) {
    const low = entryWords[i]!;
    const high = entryWords[i + 1]!;
    // An exact number is written faster than a bigint.
    writer.uint64(high < 0x20_0000 ? wholeOf(low, high) : uint64Of(low, high));
  }
  writer.ldelim();
}
