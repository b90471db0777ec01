/**
 * Decides for each record of a batch whether it is accepted. A new record is accepted if its source has credit and
 * there is room. A copy or a retry of a record in flight shares its ack. A settled record is a duplicate. All other
 * records are rejected with a reason.
 *
 * A producer without `replays` may use a settled number for a new record, so that record is delivered. A client with
 * `findsNumbers` knows what it has sent, so it gets "duplicate", and checks that. If a producer has lost the answer
 * to its first attempt, a record is a duplicate only if no other producer can have settled its number.
 */
import type { AckTracker } from "../acks/ack_tracker.ts";
import { type InboundBatch, Outcome } from "../acks/inbound_batch.ts";
import {
  newRecord,
  type PartitionWindow,
  settledRecord,
} from "../acks/partition_window.ts";
import type { SequenceRange } from "../acks/refused_records.ts";
import { isLasting, notText, Rejection } from "../acks/rejection.ts";
import { sameBytes } from "../../../base/same_bytes.ts";
import type { BadTexts } from "../../../../proto/bad_texts.ts";
import type { ProducerTraits } from "../../../../proto/messages/common.ts";
import type { FlowContext, Producer } from "../flow_context.ts";
import type { Records } from "../record_buffer.ts";
import type { Pipelines, SourceEntry } from "../pipelines/pipelines.ts";
import type { Scope } from "./retry_scope.ts";
import { isOversized } from "./large_batches.ts";
import { Retries } from "./retries.ts";
import type { Source, Sources } from "./sources.ts";

/** The accepted records of one source in a batch. */
export interface Admitted {
  readonly sourceId: string;
  readonly source: Source;
  readonly entries: readonly SourceEntry[];
  /** The places of the new records. */
  readonly records: Records;
}

export interface AdmissionInputs {
  readonly context: FlowContext;
  readonly sources: Sources;
  readonly pipelines: Pipelines;
  /** The one pipeline that gets the records. Empty if all pipelines of the source do. */
  readonly pipelineId: string;
  /** True if the source sent the batch before it knew of a refusal. All records are then refused. */
  readonly isStale: boolean;
  /** The source that the router pulled the batch from. Undefined if it was pushed. */
  readonly pulledFrom: string | undefined;
  /** Number of records with credit. These are the first ones of the batch. */
  readonly credit: number;
  readonly bytes: number;
  readonly badTexts: BadTexts;
  /** Other connected producers of the batch's partitions. Undefined if there are none. */
  readonly rivals: ReadonlySet<Producer> | undefined;
  readonly traits: Partial<ProducerTraits>;
  /** Empty if the producer has no name. */
  readonly producerId: string;
  /** False if the router pulls by a cursor, or if this process has drawn the idempotency keys. */
  readonly mayHaveRetries: boolean;
}

/** What the router can accept from one source of the batch. */
interface Allowance {
  readonly source: Source | undefined;
  readonly entries: readonly SourceEntry[];
  /** Undefined without a source. */
  readonly scope: Readonly<Scope> | undefined;
  /** Why all records of the source are refused. None if they are not. */
  readonly refusal: Rejection;
  room: number;
  /** Number of accepted records that are new, and of copies of records in flight. */
  fresh: number;
  copies: number;
}

/**
 * Accepts or refuses each record of `batch`. Writes the slots of new records to `slots`. The bytes of the batch count
 * for the source of the first result.
 */
export function admit(
  inputs: AdmissionInputs,
  batch: InboundBatch,
  slots: Uint32Array,
): readonly Admitted[] {
  const { ids, count } = batch;
  const { sourceIds, partitions, sequenceLows, sequenceHighs } = ids;
  const { context: { tracker }, sources, credit, pulledFrom, rivals } = inputs;
  const { badTexts, traits: { replays } } = inputs;
  const retries = retriesOf(inputs, batch);
  batch.retries = retries;
  const hasKeys = retries?.hasKeys === true;
  const allowances = new Map<string, Allowance>();
  let sourceId: string | undefined;
  let allowance: Allowance | undefined;
  for (let place = 0; place < count; place++) {
    const badText = badTexts.size > 0 ? badTexts.get(place) : undefined;
    if (badText !== undefined) {
      tracker.answer(batch, place, Outcome.Rejected, notText(badText));
      continue;
    }
    if (sourceIds[place] !== sourceId) {
      sourceId = sourceIds[place]!;
      allowance = allowances.get(sourceId);
      if (allowance === undefined) {
        allowance = allowanceOf(inputs, sourceId, batch);
        allowances.set(sourceId, allowance);
        if (allowance.scope) retries?.arrivesIn(sourceId, allowance.scope);
      }
    }
    const { source, room } = allowance!;
    const window = source && sources.window(source, partitions[place]!);
    if (
      window === undefined || place >= credit || room === 0 ||
      rivals !== undefined && isOfRival(inputs, window, batch, place)
    ) {
      if (pulledFrom !== undefined && !isLasting(allowance!.refusal)) {
        refuseRest(inputs, allowance!, batch, place);
        break;
      }
      refuse(inputs, allowance!, window, batch, place);
      continue;
    }
    const low = sequenceLows[place]!, high = sequenceHighs[place]!;
    if (window.isFresh) retries?.noteFresh(window, place, allowance!.scope!);
    let found = window.admit(low, high, tracker.nextSlot);
    const isUsed = found === settledRecord;
    if (isUsed && mayBeNew(inputs, window, batch, place, retries)) {
      found = window.admitAgain(low, high, tracker.nextSlot);
    }
    const mayBeRetry = (hasKeys || isUsed) && (!replays || window.isFresh);
    if (found === newRecord && mayBeRetry && retries) {
      const earlier = retries.admit(tracker, place);
      if (earlier !== newRecord) {
        retried(inputs, allowance!, window, earlier, batch, place);
        continue;
      }
    }
    if (found === newRecord) {
      slots[place] = tracker.take(
        batch,
        place,
        window,
        allowance!.entries.length,
      );
      allowance!.room--;
      allowance!.fresh++;
      continue;
    }
    // After a broken connection, a client fetches the outcome by the number.
    if (found === settledRecord) retries?.fetchSettled(place);
    known(inputs, allowance!, window, found, batch, place);
  }
  return admittedOf(inputs, allowances, batch, slots);
}

/** Undefined if only its number can name a record. */
function retriesOf(
  { sources, pipelineId, traits, mayHaveRetries }: AdmissionInputs,
  batch: InboundBatch,
): Retries | undefined {
  if (!mayHaveRetries) return;
  const { replays, freshPartition = -1 } = traits;
  if (replays && !batch.ids.partitions.includes(freshPartition)) return;
  return new Retries(sources.retryTables, batch, pipelineId);
}

/** Handles a retry under a new number. `earlier` says whether the record is settled, or the slot in which it is in flight. */
function retried(
  { context: { tracker, counters } }: AdmissionInputs,
  allowance: Allowance,
  window: PartitionWindow,
  earlier: number,
  batch: InboundBatch,
  place: number,
): void {
  counters.joined++;
  if (earlier === settledRecord) {
    if (window.settle(window.entry)) tracker.raised.push(window);
    return tracker.answer(batch, place, Outcome.Accepted);
  }
  allowance.room--;
  allowance.copies++;
  tracker.joinRetry(earlier, batch, place, window);
}

/** True if a settled number does not prove that the record is a repeat. */
function mayBeNew(
  { pulledFrom, traits, producerId }: AdmissionInputs,
  window: PartitionWindow,
  { ids }: InboundBatch,
  place: number,
  retries: Retries | undefined,
): boolean {
  const { replays, findsNumbers, unanswered = [] } = traits;
  if (window.isFresh && retries?.mayBeOutdated(window, place)) return true;
  // Threads may push fresh events in any order.
  if (window.isFresh) return !findsNumbers;
  if (pulledFrom !== undefined || replays) return false;
  const sequence = ids.sequence(place);
  const isUnanswered = unanswered.some(({ partition, first, last }) =>
    partition === window.partition && first <= sequence && sequence <= last
  );
  if (isUnanswered && producerId !== "") return sequence < window.ownFrom;
  return !findsNumbers;
}

function admittedOf(
  { context: { budget } }: AdmissionInputs,
  allowances: ReadonlyMap<string, Allowance>,
  { count, ids }: InboundBatch,
  slots: Uint32Array,
): readonly Admitted[] {
  const admitted: Admitted[] = [];
  for (const [sourceId, { source, entries, fresh, copies }] of allowances) {
    if (fresh + copies > 0) {
      budget.addRecords(source!.account, fresh + copies);
    }
    if (fresh === 0) continue;
    let records: Records = "all";
    if (fresh < count) {
      records = new Uint32Array(fresh);
      for (let place = 0, n = 0; n < fresh; place++) {
        if (slots[place] !== 0 && ids.sourceIds[place] === sourceId) {
          records[n++] = place;
        }
      }
    }
    admitted.push({ sourceId, source: source!, entries, records });
  }
  return admitted;
}

function allowanceOf(
  inputs: AdmissionInputs,
  sourceId: string,
  { view, count }: InboundBatch,
): Allowance {
  const { context: { budget }, sources, pipelines, pipelineId, bytes } = inputs;
  const isForeign = inputs.pulledFrom !== undefined &&
    inputs.pulledFrom !== sourceId;
  const source = sourceId === "" || isForeign
    ? undefined
    : sources.get(sourceId, pipelineId);
  const entries = source === undefined || inputs.isStale
    ? []
    : pipelines.entriesFor(source);
  let refusal = Rejection.None;
  if (sourceId === "") refusal = Rejection.NoIdentity;
  else if (isForeign) refusal = Rejection.ForeignSource;
  else if (source === undefined) refusal = Rejection.TooManyPartitions;
  else if (entries.length === 0) refusal = Rejection.NoPipeline;
  else if (isOversized(budget.bounds, view, bytes)) {
    refusal = count === 1 ? Rejection.RecordTooLarge : Rejection.TooLarge;
  } else if (!budget.fits(source.account, bytes)) refusal = Rejection.NoRoom;
  const room = source === undefined || refusal !== Rejection.None
    ? 0
    : budget.recordsNow(source.account);
  const scope = source?.retryScope.of(entries);
  return { source, entries, scope, refusal, room, fresh: 0, copies: 0 };
}

/** Refuses a record. If it can be sent again, it holds back the offset. */
function refuse(
  inputs: AdmissionInputs,
  { source, refusal, room }: Allowance,
  window: PartitionWindow | undefined,
  batch: InboundBatch,
  place: number,
): void {
  const { context: { tracker, counters }, pipelines, credit } = inputs;
  // A stale batch has the same reason, although a pipeline may take its source.
  const isUntaken = refusal === Rejection.NoPipeline &&
    pipelines.entriesFor(source!).length === 0;
  if (isUntaken) counters.untaken.add(source!.sourceId, 1);
  let reason = refusal;
  if (window === undefined) reason ||= Rejection.TooManyPartitions;
  else if (isOfRival(inputs, window, batch, place)) {
    reason ||= Rejection.OtherProducer;
  } else if (place >= credit) reason ||= Rejection.NoCredit;
  else if (room === 0) reason ||= Rejection.NoRoom;
  if (window !== undefined) {
    const isRaised = isLasting(reason)
      ? window.giveUp(only(batch.ids.sequence(place)))
      : hold(tracker, window, batch, place);
    if (isRaised) tracker.raised.push(window);
  }
  tracker.answer(batch, place, Outcome.Rejected, reason);
}

/**
 * Holds the offset back for a refused record. A copy of a record in flight or settled holds nothing back, as its
 * source need not send it again.
 */
function hold(
  tracker: AckTracker,
  window: PartitionWindow,
  batch: InboundBatch,
  place: number,
): boolean {
  const low = batch.ids.sequenceLows[place]!;
  const high = batch.ids.sequenceHighs[place]!;
  const found = window.slotOf(low, high);
  const isOther = found > 0 && !isCopy(tracker, found, batch, place);
  return window.refuse(low, high, isOther);
}

/** True if the record has the same bytes as the record in the slot `first`. */
function isCopy(
  tracker: AckTracker,
  first: number,
  batch: InboundBatch,
  place: number,
): boolean {
  const origin = tracker.originOf(first);
  return sameBytes(
    origin.batch.recordAt(origin.place),
    batch.recordAt(place),
  );
}

/**
 * Refuses a pulled record that can be accepted later, and all records behind it. The router pulls them again. If it
 * accepted a later record, the offset could pass the refused one.
 */
function refuseRest(
  { context: { tracker } }: AdmissionInputs,
  { source, refusal, room }: Allowance,
  batch: InboundBatch,
  from: number,
): void {
  const noRoom = source !== undefined && room === 0
    ? Rejection.NoRoom
    : Rejection.TooManyPartitions;
  for (let place = from; place < batch.count; place++) {
    tracker.answer(batch, place, Outcome.Rejected, refusal || noRoom);
  }
}

/** Handles a record whose number is known. `found` says whether it is settled, or the slot in which it is in flight. */
function known(
  { context: { tracker, counters } }: AdmissionInputs,
  allowance: Allowance,
  window: PartitionWindow,
  found: number,
  batch: InboundBatch,
  place: number,
): void {
  if (found === settledRecord) {
    return tracker.answer(batch, place, Outcome.Duplicate);
  }
  if (!isCopy(tracker, found, batch, place)) {
    if (hold(tracker, window, batch, place)) tracker.raised.push(window);
    const reason = Rejection.OtherRecord;
    return tracker.answer(batch, place, Outcome.Rejected, reason);
  }
  allowance.room--;
  allowance.copies++;
  tracker.join(found, batch, place);
  counters.joined++;
}

/** True if another producer owns the partition and the record may be a new one. */
function isOfRival(
  { rivals }: AdmissionInputs,
  window: PartitionWindow,
  { ids }: InboundBatch,
  place: number,
): boolean {
  if (!rivals?.has(window.producer!)) return false;
  return window.isFresh || ids.sequence(place) >= window.resumesAt;
}

function only(sequence: bigint): SequenceRange {
  return { first: sequence, last: sequence };
}
