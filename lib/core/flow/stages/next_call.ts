/** Asks the scheduler for the next call of a batch, and cuts the call to the records that its replica takes. */
import { quote } from "../../../base/errors.ts";
import type { SourceAccount } from "../acks/budget.ts";
import type { LaneBatch } from "../calls/lane_batch.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { Choice, ChosenCall } from "../scheduling/scheduler.ts";
import type { NextStep } from "./retries.ts";
import type { CallQueue } from "./call_queue.ts";
import { isByKey, isByPartition } from "./lane_rules.ts";
import type { LaneStage } from "./lane_stage.ts";
import type { StageService } from "./stage_service.ts";

export interface CallingBatch {
  readonly stage: LaneStage;
  readonly service: StageService;
  readonly batch: LaneBatch;
  readonly calls: CallQueue;
}

/** A call with so many records, of which this is the first. */
interface Wish {
  readonly buffer: RecordBuffer;
  readonly index: number;
  readonly records: number;
  readonly share?: number | undefined;
}

export function chooseFor(
  { settings }: LaneStage,
  { scheduler }: StageService,
  { buffer, index, records, share }: Wish,
  nowMs: number,
): Choice {
  const keyHash = isByKey(settings)
    ? buffer.orderHash(index)
    : isByPartition(settings)
    ? buffer.partition(index)
    : 0;
  const recordType = buffer.view.recordTypes[index]!;
  return scheduler.choose({ records, share, keyHash, recordType }, nowMs);
}

/** Undefined if the calls were grouped, so that the batch must ask again. */
export function nextCall(
  calling: CallingBatch,
  chosen: ChosenCall | undefined,
  nowMs: number,
): Choice | undefined {
  const { stage, service, batch, calls } = calling;
  const { positions, grouped } = calls.next, first = positions[0]!;
  const choose = (at: number, records: number): Choice => {
    const buffer = batch.buffer(at), index = batch.indexes[at]!;
    return chooseFor(
      stage,
      service,
      { buffer, index, records },
      nowMs,
    );
  };
  const choice = chosen ?? choose(first, positions.length);
  if (choice.kind !== "call") return choice;
  if (isByKey(stage.settings) && !grouped) {
    return void groupByKey(calls, (at) => choose(at, 1));
  }
  const count = countFor(calling, choice, nowMs);
  if (count === 0) {
    return { kind: "busy", ms: stage.rate!.waitMs(nowMs, stage.unfinished) };
  }
  if (count < positions.length) calls.splitAt(count);
  return choice;
}

/** The source of the first record of the next call. */
export function nextAccount(
  { stage, batch, calls }: CallingBatch,
): SourceAccount {
  const slot = batch.slots[calls.next.positions[0]!]!;
  return stage.run.context.tracker.accountOf(slot);
}

/** How many of the planned records the call gets. 0 if the `rate` of the stage allows none. */
function countFor(
  calling: CallingBatch,
  { instance: { recordsMax = Infinity, accepts }, records }: ChosenCall,
  nowMs: number,
): number {
  const { stage, service: { bytesMax, partitions }, batch, calls } = calling;
  const { positions } = calls.next, { rate, isCached } = stage;
  const fitting = stage.room.callRecordsMax(nextAccount(calling));
  let count = Math.min(positions.length, recordsMax, fitting);
  const sentMax = Math.min(records, rate?.allowed(nowMs) ?? Infinity);
  // Records with a cached answer are not sent, so they are free.
  for (let n = 0, sent = 0; sentMax < count && n < count; n++) {
    if (!isCached?.(batch, positions[n]!, nowMs) && ++sent > sentMax) count = n;
  }
  for (let n = 1; accepts && n < count; n++) {
    if (!accepts(typeAt(batch, positions[n]!))) count = n;
  }
  // A lane has several partitions if their number differs from the stage's parallelism, as during an update.
  for (let n = 1; partitions && n < count; n++) {
    const step = partitionAt(batch, positions[n]!) -
      partitionAt(batch, positions[0]!);
    if (step % partitions !== 0) count = n;
  }
  for (let n = 0, bytes = 0; bytesMax < Infinity && n < count; n++) {
    bytes += batch.bytesAt(positions[n]!);
    if (bytes > bytesMax) count = n || 1;
  }
  return count;
}

/** Makes dead letters of the planned records with the type of the next one, which no instance accepts. */
export function unaccepted(
  { stage: { settings }, service, batch, calls }: CallingBatch,
): NextStep {
  const type = typeAt(batch, calls.next.positions[0]!);
  const failure = {
    code: "INVALID_ARGUMENT",
    message: `the service states that it does not accept the record type ${
      quote(type)
    }. Lead such records past the stage by a condition, or add the type to the service`,
  };
  const dropped = new Uint32Array(0);
  if (settings.stopsAtFailure) {
    service.markAtFault(failure);
    const pause = {
      ms: settings.retry.maxBackoffMs,
      until: "service is back",
    } as const;
    return { deadLetters: [], dropped, pause };
  }
  const positions = calls.takeOut((at) => typeAt(batch, at) === type);
  for (const position of positions) batch.failures.set(position, failure);
  const deadLetters = positions.toSorted((a, b) => a - b);
  return { deadLetters, dropped, pause: undefined };
}

/** Plans a call for each replica that consistent hashing chooses. Records whose replica takes no call now come last. */
function groupByKey(calls: CallQueue, choose: (at: number) => Choice): void {
  const { positions } = calls.next;
  if (positions.length === 1) return calls.group([[...positions]]);
  const groups = Map.groupBy(positions, (position) => {
    const choice = choose(position);
    return choice.kind === "call" ? choice.instance.id : undefined;
  });
  const later = groups.get(undefined);
  groups.delete(undefined);
  calls.group([...groups.values()], later);
}

function partitionAt(batch: LaneBatch, position: number): number {
  return batch.buffer(position).partition(batch.indexes[position]!);
}

function typeAt(batch: LaneBatch, position: number): string {
  return batch.buffer(position).view.recordTypes[batch.indexes[position]!]!;
}
