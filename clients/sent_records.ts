/**
 * Remembers what a producer without `replays` has sent. The router answers "duplicate" for each settled number. That is
 * true only for a record that was sent before. Any other record would be lost.
 *
 * For example, a job numbers its rows from 1 in each run. The second run has not sent the rows of the first, so its
 * push fails. A push that is repeated after a timeout finds its records here.
 *
 * If a stream breaks before the ack, the record may have settled its number itself. The router then rules out other
 * producers (`ProducerTraits.unanswered`), and this client rules out its own earlier records.
 */
import { contentChecksum } from "../lib/base/content_checksum.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  Record,
  RecordId,
  RecordRange,
} from "../proto/messages/common.ts";
import { keyOf } from "./unanswered_records.ts";

/** A producer without `replays` knows this many of its latest records again. An older one fails as a used number. */
const settledRecordsKept = 65_536;

type Sent = MessageInit<Record>;

const none = new Uint8Array(0);
/** With the 32 bits of a checksum, these fill the 53 bits of a number. */
const idBits = 21;
/** The multiplier of Fibonacci hashing. Its shifts by 8 and 16 bits are odd too. */
const spread = 0x9e37_79b9;

export const usedNumber =
  "its sequence number was used before: push new records without numbers. " +
  "If the producer reads a log, so that a number always means the same record, connect with replays: true";

export class SentRecords {
  readonly #freshPartition: number;
  readonly #unanswered = new WeakSet<Sent>();
  /** The records whose number an earlier record of this client may have used, or passed. */
  readonly #late = new WeakSet<Sent>();
  /** The highest number in each partition. */
  readonly #highest = new Map<number, bigint>();
  /** Lower numbers that are still unused, because the router has refused their records. */
  readonly #unused = new Set<string>();
  /** A ring with the fingerprints of the latest settled records. Only a duplicate searches it. */
  readonly #settled: number[] = [];
  #count = 0;

  constructor(freshPartition: number) {
    this.#freshPartition = freshPartition;
  }

  /** Call this for each record, in the order of the pushes. */
  noteAdded(record: Sent): void {
    if (this.#isFresh(record)) return;
    const { partition = 0, sequenceNumber } = record.id!;
    if (sequenceNumber! > (this.#highest.get(partition) ?? -1n)) {
      this.#highest.set(partition, sequenceNumber!);
    } else if (!this.#unused.delete(keyOf(record.id!))) this.#late.add(record);
  }

  /** The router has rejected the record, and keeps its number free. */
  noteRefused(record: Sent): void {
    if (this.#isFresh(record) || this.#late.has(record)) return;
    const isFull = this.#unused.size >= settledRecordsKept;
    if (!isFull) this.#unused.add(keyOf(record.id!));
  }

  noteGivenUp(id: MessageInit<RecordId>): void {
    this.#unused.delete(keyOf(id));
  }

  /** The stream has ended before the record's ack. */
  noteUnanswered(record: Sent): void {
    if (!this.#isFresh(record)) this.#unanswered.add(record);
  }

  noteSettled(record: Sent): void {
    if (this.#isFresh(record)) return;
    this.#settled[this.#count++ % settledRecordsKept] = fingerprintOf(record);
  }

  /** True if an earlier copy of the record can have settled its number. */
  mayBeRepeat(record: Sent): boolean {
    return this.#isFresh(record) || this.#mayHaveSettled(record) ||
      this.#settled.includes(fingerprintOf(record));
  }

  /** For each partition, the span of the numbers whose "duplicate" only the router can check. */
  unansweredAmong(records: Iterable<Sent>): readonly RecordRange[] {
    const ranges = new Map<number, RecordRange>();
    for (const record of records) {
      if (!this.#mayHaveSettled(record)) continue;
      const { sourceId = "", partition = 0, sequenceNumber = 0n } = record.id!;
      const range = ranges.get(partition) ??
        { sourceId, partition, first: sequenceNumber, last: sequenceNumber };
      if (sequenceNumber < range.first) range.first = sequenceNumber;
      if (sequenceNumber > range.last) range.last = sequenceNumber;
      ranges.set(partition, range);
    }
    return [...ranges.values()];
  }

  #mayHaveSettled(record: Sent): boolean {
    return this.#unanswered.has(record) && !this.#late.has(record);
  }

  #isFresh({ id }: Sent): boolean {
    return id!.partition === this.#freshPartition;
  }
}

function fingerprintOf({ id, recordType, key, payload }: Sent): number {
  const { partition, sequenceNumber, idempotencyKey } = id!;
  const low = Number(BigInt.asIntN(32, sequenceNumber!));
  const high = Number(sequenceNumber! >> 32n);
  const content = contentChecksum(
    recordType ?? "",
    key ?? none,
    payload ?? none,
  );
  const own = idempotencyKey ? contentChecksum("", none, idempotencyKey) : 0;
  const rest = Math.imul(low, spread) + Math.imul(high, spread >>> 8) + own +
    Math.imul(partition ?? 0, spread >>> 16);
  return ((content ^ low) >>> 0) * 2 ** idBits + (rest & 2 ** idBits - 1);
}
