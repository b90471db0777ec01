/**
 * Tracks the refused records of a source until each is accepted or skipped, and then reports that
 * to the router. The router keeps its offset below refused records, but after a restart it knows
 * only the range in which they lie. If the numbers have gaps, it would wait for records that do not
 * exist.
 */
import type { MessageInit } from "../proto/codec.ts";
import type { RecordId, RecordRange } from "../proto/messages/common.ts";

/**
 * Refused records of a partition that a client remembers. With more, it no longer reports when all
 * were accepted; `giveUp()` still does.
 */
const owedRecordsMax = 1_000_000;

/** The refused records of one partition. */
interface RefusedRange {
  /** From the first refused record to the last one, whatever happened to them later. */
  first: bigint;
  last: bigint;
  /** Refused records that were not accepted since. */
  readonly open: Set<bigint>;
  /**
   * Whether all numbers up to `last` were sent by this process. Until then it is only known that an
   * earlier process had records refused.
   */
  isSent: boolean;
  isReported: boolean;
}

/** The refused records of one source. */
export class RefusedRecords {
  readonly #sourceId: string;
  readonly #partitions = new Map<number, RefusedRange>();
  /** Partitions that may have something to report. */
  readonly #changed = new Set<number>();

  constructor(sourceId: string) {
    this.#sourceId = sourceId;
  }

  /** Notes a refused record. */
  refused(partition: number, sequence: bigint): void {
    const range = this.#widen(partition, sequence, sequence);
    // With too many of them, the client reports nothing more about the partition.
    if (range.open.size < owedRecordsMax) range.open.add(sequence);
    range.isSent ||= sequence >= range.last;
  }

  /** Notes that a record was accepted or skipped. */
  settled(partition: number, sequence: bigint): void {
    const range = this.#partitions.get(partition);
    if (range === undefined) return;
    if (range.open.size < owedRecordsMax) range.open.delete(sequence);
    range.isSent ||= sequence >= range.last;
    if (!range.isReported) this.#changed.add(partition);
  }

  /**
   * Notes that the source resumes at `next`. Records up to `last` were refused, maybe under an
   * earlier process.
   */
  resumes(partition: number, next: bigint, last: bigint): void {
    this.#widen(partition, next, last).isSent = false;
  }

  /** The router may have restarted without saving the earlier report. */
  reportAgain(): void {
    for (const [partition, range] of this.#partitions) {
      range.isReported = false;
      this.#changed.add(partition);
    }
  }

  /**
   * Returns what to report now. `unanswered` are records that were sent or will be: one of them may
   * be refused already, without the client knowing.
   */
  report(unanswered: Iterable<MessageInit<RecordId>>): readonly RecordRange[] {
    if (this.#changed.size === 0) return [];
    const ranges = new Map<number, RecordRange>();
    for (const partition of this.#changed) {
      const { first, last, open, isSent } = this.#partitions.get(partition)!;
      if (open.size > 0) this.#changed.delete(partition);
      else if (isSent) {
        ranges.set(partition, {
          sourceId: this.#sourceId,
          partition,
          first,
          last,
        });
      }
    }
    for (const { partition = 0, sequenceNumber } of unanswered) {
      if (ranges.size === 0) break;
      const range = ranges.get(partition);
      if (range && sequenceNumber! <= range.last) ranges.delete(partition);
    }
    for (const partition of ranges.keys()) {
      this.#changed.delete(partition);
      this.#partitions.get(partition)!.isReported = true;
    }
    return [...ranges.values()];
  }

  #widen(partition: number, first: bigint, last: bigint): RefusedRange {
    let range = this.#partitions.get(partition);
    if (range === undefined) {
      range = { first, last, open: new Set(), isSent: true, isReported: false };
      this.#partitions.set(partition, range);
    }
    if (first < range.first) range.first = first;
    if (last > range.last) range.last = last;
    range.isReported = false;
    return range;
  }
}

/** Joins consecutive records to ranges. */
export function rangesOf(
  ids: readonly MessageInit<RecordId>[],
): readonly RecordRange[] {
  const sorted = ids.map((
    { sourceId = "", partition = 0, sequenceNumber },
  ) => ({
    sourceId,
    partition,
    first: sequenceNumber!,
    last: sequenceNumber!,
  })).sort((a, b) => a.partition - b.partition || (a.first < b.first ? -1 : 1));
  const ranges: typeof sorted = [];
  for (const next of sorted) {
    const before = ranges.at(-1);
    if (
      before?.partition === next.partition && next.first <= before.last + 1n
    ) before.last = next.last;
    else ranges.push(next);
  }
  return ranges;
}
