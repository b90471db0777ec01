/** Lets a function with `hosts` take further records of its lane, so that a slow request leaves no other place idle. */
import {
  functionAheadBytesMax,
  functionEndingMsMax,
  stageQueueBytesMax,
} from "../../limits.ts";
import type { Fence } from "../acks/fence.ts";
import { RecordStatus } from "../calls/lane_batch.ts";
import type { Feed } from "../ports.ts";
import type { CallingBatch } from "./next_call.ts";

/** `take` adds one batch of queued records, and returns false if it cannot. Undefined for all other stages. */
export function feedOf(
  calling: CallingBatch,
  fences: readonly Fence[],
  take: () => boolean,
): Feed | undefined {
  const { stage, batch, calls } = calling;
  const { selector: { hosted }, retry } = stage.settings;
  // The rate of a stage counts the records of each call, so it would count an open record again and again.
  if (hosted?.kind !== "function" || !hosted.network || stage.rate) return;
  const { concurrency } = hosted.network;
  // A batch is split only after a failure, whose cause further records would hide.
  const isWhole = calls.count === calls.next.positions.length;
  const { clock } = stage.run.context.ports;
  const lateMs = clock.monotonicMs() + functionEndingMsMax;
  const isLate = () => stage.run.endsSoon && clock.monotonicMs() > lateMs;
  return {
    retry,
    goesOn: () =>
      !stage.run.isPaused && !stage.isHeld && !isLate() &&
      stage.mayContinue() &&
      !fences.some(({ isClosed }) => isClosed),
    takeMore: () => {
      const { count } = batch;
      while (isWhole && batch.count < count + concurrency) {
        if (!mayGrow(calling) || !take()) break;
      }
      return batch.count > count;
    },
  };
}

/** A batch keeps its finished records in memory too, until it ends. */
function mayGrow({ stage, batch }: CallingBatch): boolean {
  if (stage.run.endsSoon) return false;
  const { parallelism } = stage.settings;
  if (batch.count * parallelism >= stage.windowRecords) return false;
  let bytes = 0;
  let openBytes = 0;
  for (let at = 0; at < batch.count; at++) {
    const size = batch.bytesAt(at);
    bytes += size;
    if (batch.statuses[at] !== RecordStatus.Done) openBytes += size;
  }
  return bytes * parallelism < stageQueueBytesMax &&
    openBytes * parallelism < functionAheadBytesMax;
}
