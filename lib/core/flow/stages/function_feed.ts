/** Lets a function with `hosts` take further records of its lane, for its free places. */
import { functionAheadBytesMax } from "../../limits.ts";
import type { Fence } from "../acks/fence.ts";
import { RecordStatus } from "../calls/lane_batch.ts";
import type { Feed } from "../ports.ts";
import { type CallingBatch, nextAccount } from "./next_call.ts";

/** During a stop or after an edit, a function works so long behind a slow request. Then its free places wait. */
const functionEndingMsMax = 2_000;

/** `take` adds one batch of queued records, and returns false if it cannot. Undefined for all other stages. */
export function feedOf(
  calling: CallingBatch,
  fences: readonly Fence[],
  take: () => boolean,
): Feed | undefined {
  const { stage, batch, calls } = calling;
  const { selector: { hosted }, retry } = stage.settings;
  if (hosted?.kind !== "function" || !hosted.network) return;
  const { concurrency } = hosted.network;
  // A batch is split only after a failure, whose cause further records would hide.
  const isWhole = calls.count === calls.next.positions.length;
  const { clock } = stage.run.context.ports;
  const account = nextAccount(calling);
  const lateMs = clock.monotonicMs() + functionEndingMsMax;
  const isLate = () => stage.run.endsSoon && clock.monotonicMs() > lateMs;
  // After an edit, the next call can go to another process.
  const isEdited = () => stage.settings.selector.hosted !== hosted;
  return {
    retry,
    isRated: stage.rate !== undefined,
    goesOn: () =>
      !stage.run.isPaused && !stage.isHeld && !isLate() &&
      !isEdited() && stage.room.mayContinue(account) &&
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
  if (batch.count * parallelism >= stage.room.windowRecords) return false;
  let bytes = 0;
  let openBytes = 0;
  for (let at = 0; at < batch.count; at++) {
    const size = batch.bytesAt(at);
    bytes += size;
    if (batch.statuses[at] !== RecordStatus.Done) openBytes += size;
  }
  return bytes * parallelism < stage.run.context.options.queueBytesMax &&
    openBytes * parallelism < functionAheadBytesMax;
}
