/**
 * Tracks pushed records until they are acknowledged. If an ack is lost with its connection, the
 * record is sent again in its place.
 */
import { Code, ConveyorError, quote } from "../lib/base/errors.ts";
import { PassingMap } from "../lib/base/passing_map.ts";
import { batchIdOf } from "../lib/core/records/batch_marks.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  Record,
  RecordId,
  RecordRange,
} from "../proto/messages/common.ts";
import { AckStatus } from "../proto/messages/source.ts";
import { batchCodec } from "../proto/shared_codecs.ts";
import { pushBatchBytes } from "./limits.ts";
import { repeatTest } from "./repeated_ids.ts";
import type { PushAck } from "./push_wire.ts";
import { pushedBytes } from "./record_bytes.ts";
import { rangesOf, RefusedRecords } from "./refused_records.ts";
import { type SentRecords, usedNumber } from "./sent_records.ts";
import {
  isOfLargeBatch,
  mayPassLater,
} from "../lib/core/flow/acks/rejection.ts";

/** Bytes up to which pushes share a batch. A router with a small buffer lowers it. */
export const sharedBatchBytes = 64 * 1024;

/** Result of one pushed record. */
export interface RecordOutcome {
  /** Identity of the record. */
  readonly id: MessageInit<RecordId>;
  /**
   * Accepted: settled. Duplicate: settled before. Rejected: not accepted; push it again or skip it.
   */
  readonly status: AckStatus;
  /** Reason of a rejection, else empty. */
  readonly error: string;
}

/** Records for one batch. */
export interface PushBatch {
  readonly batchId: string;
  readonly records: readonly MessageInit<Record>[];
  /** Refused records that are not sent again. A batch with such ranges has no records. */
  readonly givenUp?: readonly RecordRange[];
  /** As in a RecordBatch. */
  readonly awaitedAcks?: number;
}

/** Fresh events have idempotency keys that the client has drawn, or some of their own. Retried ones have old numbers. */
export type PushKind = "numbered" | "drawn" | "keyed" | "retried";

/** Skipped records, until the router confirms that it knows. */
interface GivenUp {
  readonly ranges: readonly RecordRange[];
  /** Undefined until sent. */
  batchId: string | undefined;
  /** Absent if no caller waits. */
  readonly resolve?: () => void;
  readonly reject?: (reason: Error) => void;
}

enum State {
  Unsent,
  Sent,
  Settled,
}

interface Push {
  readonly number: number;
  readonly records: readonly MessageInit<Record>[];
  readonly kind: PushKind;
  /** As in `BatchMarks`. A push that fits into one batch needs none of its own. */
  series: number | undefined;
  readonly outcomes: RecordOutcome[];
  readonly states: State[];
  /** All records before this index are sent. */
  from: number;
  left: number;
  readonly resolve: (outcomes: readonly RecordOutcome[]) => void;
  readonly reject: (reason: Error) => void;
}

/** A batch can have the records of several pushes. The three lists have an item for each record. */
interface SentBatch {
  readonly records: MessageInit<Record>[];
  readonly pushes: Push[];
  /** The index of the record in its push. */
  readonly places: number[];
  left: number;
}

/** The unsettled pushes of one source. */
export class PushLedger {
  readonly #onAllSent: () => void;
  /** In the order of the calls. */
  readonly #open = new PassingMap<number, Push>();
  #unsent: Push[] = [];
  readonly #batches = new PassingMap<string, SentBatch>();
  readonly #givenUp = new Set<GivenUp>();
  readonly #refused: RefusedRecords;
  readonly #sent: SentRecords | undefined;
  #pushCount = 0;
  #count = 0;
  #refusal: string | undefined;
  #waiting: string | undefined;
  /** It shrinks if a batch of several records was too large. */
  #batchBytes = pushBatchBytes;
  #sharedBytes = sharedBatchBytes;

  /** `onAllSent` is called when `next` has taken the last record. It may add more. A producer with `replays` has no `sent`. */
  constructor(
    sourceId: string,
    onAllSent: () => void = () => {},
    sent?: SentRecords,
  ) {
    this.#sent = sent;
    this.#onAllSent = onAllSent;
    this.#refused = new RefusedRecords(sourceId);
  }

  /** Whether every record is settled. */
  get isEmpty(): boolean {
    return this.#open.size === 0 &&
      !this.#givenUp.values().some(({ resolve }) => resolve !== undefined);
  }

  /** Whether there are records to send. */
  get hasUnsent(): boolean {
    return this.#unsent.length > 0;
  }

  /** The record that is sent next. */
  get nextUnsent(): MessageInit<Record> | undefined {
    const push = this.#unsent[0];
    return push?.records[push.states.indexOf(State.Unsent, push.from)];
  }

  /** As `ProducerTraits.unanswered`. */
  get unansweredRanges(): readonly RecordRange[] {
    return this.#sent?.unansweredAmong(this.#unsettled()) ?? [];
  }

  /** A number for pushes that must not pass each other after a rejection. */
  newSeries(): number {
    return this.#pushCount++;
  }

  /** Adds records. Resolves with `outcomes`, which gets the result of each record when that comes. */
  add(
    records: readonly MessageInit<Record>[],
    kind: PushKind = "numbered",
    series?: number,
    outcomes: RecordOutcome[] = new Array(records.length),
  ): Promise<readonly RecordOutcome[]> {
    if (records.length === 0) return Promise.resolve([]);
    const { promise, resolve, reject } = Promise.withResolvers<
      readonly RecordOutcome[]
    >();
    for (const record of records) this.#sent?.noteAdded(record);
    const push: Push = {
      number: this.#pushCount++,
      records,
      kind,
      series,
      outcomes,
      states: records.map(() => State.Unsent),
      from: 0,
      left: records.length,
      resolve,
      reject,
    };
    this.#open.set(push.number, push);
    this.#unsent.push(push);
    return promise;
  }

  /** Notes that records are not sent again. Resolves when the router knows. */
  giveUp(ids: readonly MessageInit<RecordId>[]): Promise<void> {
    const ranges = rangesOf(ids);
    if (ranges.length === 0) return Promise.resolve();
    for (const { partition = 0, sequenceNumber } of ids) {
      this.#refused.settled(partition, sequenceNumber!);
    }
    for (const id of ids) this.#sent?.noteGivenUp(id);
    return new Promise((resolve, reject) => {
      this.#givenUp.add({ ranges, batchId: undefined, resolve, reject });
    });
  }

  /**
   * The source resumes at `next`. Records up to `refusedTo` were refused, maybe under an earlier
   * process.
   */
  resumes(partition: number, next: bigint, refusedTo: bigint): void {
    this.#refused.resumes(partition, next, refusedTo);
  }

  /** Queues a report of refused records that no longer wait to be sent. */
  #saySettled(): void {
    const ranges = this.#refused.report(this.#unsettledIds());
    if (ranges.length > 0) this.#givenUp.add({ ranges, batchId: undefined });
  }

  *#unsettled(): Iterable<MessageInit<Record>> {
    for (const { records, states } of this.#open.values()) {
      for (const [at, record] of records.entries()) {
        if (states[at] !== State.Settled) yield record;
      }
    }
  }

  *#unsettledIds(): Iterable<MessageInit<RecordId>> {
    for (const { id } of this.#unsettled()) yield id!;
  }

  /** Takes up to `max` records to send now. A record above `bytesMax` goes alone. Pushes share a batch up to `sharedMax` bytes. */
  next(
    max: number,
    bytesMax = pushBatchBytes,
    sharedMax = bytesMax,
  ): PushBatch | undefined {
    for (const each of this.#givenUp) {
      if (each.batchId !== undefined) continue;
      each.batchId = `${++this.#count}`;
      return { batchId: each.batchId, records: [], givenUp: each.ranges };
    }
    if (!this.hasUnsent || max < 1) return undefined;
    const batch = this.#take(
      max,
      Math.min(bytesMax, this.#batchBytes),
      sharedMax,
    );
    if (!this.hasUnsent) this.#onAllSent();
    if (batch.left === 0) return this.next(max, bytesMax, sharedMax);
    const batchId = batchIdOf(++this.#count, {
      isDrawn: batch.pushes.every(({ kind }) => kind === "drawn"),
      hasOldNumbers: batch.pushes.some(({ kind }) => kind === "retried"),
      series: batch.pushes[0]!.series,
    });
    this.#batches.set(batchId, batch);
    return { batchId, records: batch.records };
  }

  #take(max: number, bytesMax: number, sharedMax: number): SentBatch {
    const batch: SentBatch = { records: [], pushes: [], places: [], left: 0 };
    const isRepeat = repeatTest();
    const sharedBytes = Math.min(bytesMax, sharedMax, this.#sharedBytes);
    let bytes = 0;
    let ended = 0;
    for (const push of this.#unsent) {
      // A push joins others only as a whole, so sharing splits none.
      if (
        batch.left > 0 && !fits(push, max - batch.left, sharedBytes - bytes)
      ) break;
      const { series } = batch.pushes[0] ?? push;
      if (push.series !== undefined && push.series !== series) break;
      for (; push.from < push.records.length && batch.left < max; push.from++) {
        if (push.states[push.from] !== State.Unsent) continue;
        const record = push.records[push.from]!;
        if (isRepeat(record.id!)) break;
        bytes += pushedBytes(record);
        if (bytes > bytesMax && batch.left > 0) break;
        push.states[push.from] = State.Sent;
        batch.records.push(record);
        batch.pushes.push(push);
        batch.places.push(push.from);
        batch.left++;
      }
      if (push.from < push.records.length) {
        push.series ??= push.number;
        break;
      }
      ended++;
    }
    this.#unsent.splice(0, ended);
    return batch;
  }

  /**
   * Why refused records are sent again, or else why accepted records wait. Undefined if neither is
   * the case.
   */
  get refusal(): string | undefined {
    return this.#refusal ?? this.#waiting;
  }

  /**
   * Notes why accepted records wait; empty if they continue. Records refused before have been
   * accepted.
   */
  wait(reason: string): void {
    this.#refusal = undefined;
    this.#waiting = reason || undefined;
  }

  /**
   * Applies acks and returns the number of records to send again. An ack of a record that was not
   * sent is DataLoss.
   */
  ack(batchId: string, acks: readonly PushAck[]): number {
    const batch = this.#batches.get(batchId);
    if (batch === undefined && this.#endGivenUp(batchId)) {
      this.#saySettled();
      return 0;
    }
    if (batch === undefined) {
      throw unknownAck(`for the batch ${quote(batchId)}, which was not sent`);
    }
    let again = 0;
    this.#refusal = undefined;
    let at = -1;
    for (const ack of acks) {
      at = indexOf(batch, ack.recordId, at + 1);
      if (!this.#settle(batch, at, ack)) again++;
    }
    this.#saySettled();
    if (batch.left === 0) this.#batches.delete(batchId);
    if (again > 0) {
      this.#unsent = this.#open.values().filter(({ from, records }) =>
        from < records.length
      );
    }
    return again;
  }

  /**
   * Handles a message that was larger than the receiver allows. The receiver does not name the
   * batch, so it is the largest one. If that has one record, the record is rejected with this error.
   * Otherwise later batches are smaller. Returns false if no batch is in flight.
   */
  tooLarge(error: string): boolean {
    let largest: SentBatch | undefined;
    let largestBytes = 0;
    for (const batch of this.#batches.values()) {
      const bytes = batchCodec.encode({ records: batch.records }).length;
      if (bytes <= largestBytes) continue;
      largest = batch;
      largestBytes = bytes;
    }
    if (largest === undefined) return false;
    const { pushes, places } = largest;
    if (places.length > 1) {
      this.#batchBytes = Math.min(this.#batchBytes, largestBytes) / 2;
    } else {
      this.#end(pushes[0]!, places[0]!, AckStatus.Rejected, error);
    }
    return true;
  }

  /** The stream broke. Records without an ack are sent again. */
  sendAgain(): void {
    this.#waiting = undefined;
    this.#noteUnanswered();
    this.#batches.clear();
    for (const each of this.#givenUp) {
      if (each.resolve) each.batchId = undefined;
      else this.#givenUp.delete(each);
    }
    this.#refused.reportAgain();
    this.#saySettled();
    this.#unsent = this.#open.values();
    for (const push of this.#unsent) {
      push.from = 0;
      for (let at = 0; at < push.states.length; at++) {
        if (push.states[at] === State.Sent) push.states[at] = State.Unsent;
      }
    }
  }

  /** Rejects all pushes. Later ones go to a new stream. */
  fail(reason: Error): void {
    for (const each of [...this.#open.values(), ...this.#givenUp]) {
      each.reject?.(reason);
    }
    this.#open.clear();
    this.#givenUp.clear();
    this.#refusal = undefined;
    this.sendAgain();
  }

  #noteUnanswered(): void {
    for (const { records, pushes, places } of this.#batches.values()) {
      for (const [at, record] of records.entries()) {
        const isOpen = pushes[at]!.states[places[at]!] === State.Sent;
        if (isOpen) this.#sent?.noteUnanswered(record);
      }
    }
  }

  #endGivenUp(batchId: string): boolean {
    for (const each of this.#givenUp) {
      if (each.batchId !== batchId) continue;
      each.resolve?.();
      return this.#givenUp.delete(each);
    }
    return false;
  }

  /** Applies one ack. Returns whether the record is settled. */
  #settle(batch: SentBatch, at: number, ack: PushAck): boolean {
    const push = batch.pushes[at]!;
    const place = batch.places[at]!;
    const { errorMessage } = ack;
    // Each push may fit into the router's buffer alone.
    const failsByShare = isOfLargeBatch(errorMessage) &&
      batch.pushes[0] !== batch.pushes.at(-1);
    if (failsByShare) this.#sharedBytes = 0;
    const status = failsByShare ? "again" : ack.status;
    if (status === AckStatus.Unspecified) {
      throw unknownAck("without a status of its record");
    }
    batch.left--;
    const record = push.records[place]!;
    const { partition = 0, sequenceNumber } = record.id!;
    if (status === "again" || status === AckStatus.Rejected) {
      this.#refused.refused(partition, sequenceNumber!);
    } else this.#refused.settled(partition, sequenceNumber!);
    if (status === "again") {
      push.states[place] = State.Unsent;
      push.from = Math.min(push.from, place);
      this.#refusal = errorMessage;
      return false;
    }
    if (
      status === AckStatus.Duplicate &&
      this.#sent?.mayBeRepeat(record) === false
    ) {
      this.#end(push, place, AckStatus.Rejected, usedNumber);
      return true;
    }
    if (status !== AckStatus.Rejected) this.#sent?.noteSettled(record);
    else if (mayPassLater(errorMessage)) {
      this.#sent?.noteRefused(record);
      if (push.kind !== "numbered") this.#rejectUnsent(push, errorMessage);
    }
    this.#end(push, place, status, errorMessage);
    return true;
  }

  /**
   * After a resume, the rest of a push would pass its rejected events. Records with their own numbers must still be
   * sent, because the router holds the offset back only for the numbers that it has seen.
   */
  #rejectUnsent(push: Push, error: string): void {
    if (push.from === push.records.length) return;
    for (; push.from < push.records.length; push.from++) {
      if (push.states[push.from] !== State.Unsent) continue;
      this.#end(push, push.from, AckStatus.Rejected, error);
    }
    this.#unsent = this.#unsent.filter((each) => each !== push);
    if (!this.hasUnsent) this.#onAllSent();
  }

  #end(push: Push, place: number, status: AckStatus, error: string): void {
    push.states[place] = State.Settled;
    const id = push.records[place]!.id!;
    push.outcomes[place] = { id, status, error };
    if (--push.left > 0) return;
    this.#open.delete(push.number);
    push.resolve(push.outcomes);
  }
}

function fits({ records }: Push, max: number, bytesMax: number): boolean {
  return records.length <= max &&
    records.reduce((sum, record) => sum + pushedBytes(record), 0) <= bytesMax;
}

/** Finds the record of an ack. Acks mostly come in the order of the records, so the search begins at `from`. */
function indexOf(
  { records, pushes, places }: SentBatch,
  id: PushAck["recordId"],
  from: number,
): number {
  for (let step = 0; step < records.length; step++) {
    const at = (from + step) % records.length;
    const { partition, sequenceNumber } = records[at]!.id!;
    if (
      pushes[at]!.states[places[at]!] === State.Sent &&
      id?.sequenceNumber === sequenceNumber &&
      (id?.partition ?? 0) === (partition ?? 0)
    ) return at;
  }
  throw unknownAck(
    `for the record ${id?.partition}/${id?.sequenceNumber}, which is not in its batch`,
  );
}

function unknownAck(what: string): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    `Cannot use an ack: it is ${what}`,
  );
}
