// Pure: no I/O, no clock, no randomness.
/**
 * Plans calls so that their results can be told apart. If records of a batch have equal ids, each record gets a tag in
 * its id. If the service does not repeat tags, a call ends before the second record with an id.
 */
import type {
  RecordJoin,
  RecordRanges,
} from "../../../../proto/record_join.ts";
import { RecordRewriter } from "../../records/record_rewriter.ts";
import { hashOfNames } from "../lineage.ts";
import { firstPositions, type LaneBatch } from "./lane_batch.ts";

/** How a service gets records with equal ids. */
export type EqualIds =
  /** In one call, and without tags. The router's own parts answer in the order of the records. */
  | "in order"
  | "together"
  | "apart";

/** The records of a call, and how its results name them. */
export interface CallIds {
  /** The first of the planned positions. */
  readonly positions: Uint32Array;
  readonly isTagged: boolean;
}

// Shared by all calls. A call does not wait while it uses them.
const tagged = new RecordRewriter();
/** By the lowest bits of a partition: the lower half of its last number. */
const lastNumbers = new Float64Array(64);
/** A hash table of positions, counted from 1. */
let table = new Uint32Array(0);

export function callIds(
  batch: LaneBatch,
  positions: Uint32Array,
  equalIds: EqualIds,
): CallIds {
  const isTagged = equalIds !== "in order" && !isRising(batch) &&
    countDistinct(batch, firstPositions(batch.count)) < batch.count;
  const isApart = batch.wasUnclear || isTagged && equalIds === "apart";
  if (!isApart) return { positions, isTagged };
  const count = countDistinct(batch, positions);
  return { positions: positions.subarray(0, count), isTagged };
}

export function tagOf(position: number): number {
  return position + 1;
}

/** As `LaneBatch.joinTo`, with tags. `rewritten` has the records if they differ from those of the batch. */
export function joinTagged(
  join: RecordJoin,
  batch: LaneBatch,
  positions: Uint32Array,
  rewritten?: RecordRanges,
): void {
  tagged.reset();
  positions.forEach((position, n) => {
    const records = rewritten ?? batch.buffer(position).view;
    const i = rewritten ? n : batch.indexes[position]!;
    tagged.addWithTag(records, i, tagOf(position));
  });
  join.clear();
  join.addAll(tagged);
}

/** A quick proof that all ids differ, which most batches pass: the numbers of each partition rise. */
function isRising({ count, indexes, bufferOf, buffers }: LaneBatch): boolean {
  const last = lastNumbers.fill(-1);
  for (let position = 0; position < count;) {
    const number = bufferOf[position]!;
    const { sequenceLows, partitions } = buffers[number]!.view.ids;
    for (; position < count && bufferOf[position] === number; position++) {
      const i = indexes[position]!, cell = partitions[i]! & 63;
      if (sequenceLows[i]! <= last[cell]!) return false;
      last[cell] = sequenceLows[i]!;
    }
  }
  return true;
}

/** Number of positions before the first repeated id. Nothing is allocated for a record. */
function countDistinct(batch: LaneBatch, positions: Uint32Array): number {
  const { length } = positions;
  if (length < 2) return length;
  const shift = Math.clz32(length) - 1, size = 1 << 32 - shift;
  if (table.length < size) table = new Uint32Array(size);
  const cells = table.fill(0, 0, size);
  const { indexes, bufferOf } = batch;
  let source = "", sourceHash = 0;
  for (let n = 0; n < length;) {
    // The inner loop stays in one buffer, so that its columns are read only once.
    const number = bufferOf[positions[n]!]!;
    const { sequenceLows, sequenceHighs, partitions, sourceIds } =
      batch.buffers[number]!.view.ids;
    for (; n < length && bufferOf[positions[n]!] === number; n++) {
      const position = positions[n]!, i = indexes[position]!;
      if (sourceIds[i] !== source) {
        sourceHash = hashOfNames(source = sourceIds[i]!);
      }
      const rest = Math.imul(partitions[i]!, 0x85ebca6b) ^ sourceHash ^
        Math.imul(sequenceHighs[i]!, 0xc2b2ae35);
      let cell = Math.imul(sequenceLows[i]! + rest | 0, 0x9e3779b1) >>> shift;
      for (; cells[cell] !== 0; cell = cell + 1 & size - 1) {
        if (haveOneId(batch, cells[cell]! - 1, position)) return n;
      }
      cells[cell] = position + 1;
    }
  }
  return length;
}

function haveOneId(batch: LaneBatch, first: number, second: number): boolean {
  const a = batch.idsOf(first), i = batch.indexes[first]!;
  const b = batch.idsOf(second), j = batch.indexes[second]!;
  return a.sequenceLows[i] === b.sequenceLows[j] &&
    a.sequenceHighs[i] === b.sequenceHighs[j] &&
    a.partitions[i] === b.partitions[j] && a.sourceIds[i] === b.sourceIds[j];
}
