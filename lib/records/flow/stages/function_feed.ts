/** Lets a function with `hosts` take further records of its lane, for its free places, and to test a failing server. */
import { RecordJoin } from "../../../../proto/record_join.ts";
import {
  functionAheadBytesMax,
  functionEndingMsMax,
  givenUpInARowMax,
} from "../../limits.ts";
import type { Fence } from "../acks/fence.ts";
import { RecordStatus } from "../calls/lane_batch.ts";
import type { Feed } from "../ports.ts";
import { type CallingBatch, nextAccount } from "./next_call.ts";

/** `take` adds one batch of queued records, and returns false if it cannot. Undefined for all other stages. */
export function feedOf(
  calling: CallingBatch,
  fences: readonly Fence[],
  take: () => boolean,
): Feed | undefined {
  const { stage, batch, calls } = calling;
  const { selector: { hosted }, retry, targetKey } = stage.settings;
  if (hosted?.kind !== "function" || !hosted.network) return;
  const { concurrency } = hosted.network;
  // A batch is split only after a failure, whose cause further records would hide.
  const isWhole = calls.count === calls.next.positions.length;
  const { tracker, ports: { clock } } = stage.run.context;
  const account = nextAccount(calling);
  const lateMs = clock.monotonicMs() + functionEndingMsMax;
  const isLate = () => stage.run.endsSoon && clock.monotonicMs() > lateMs;
  // After an edit, the next call can go to another process.
  const isEdited = () => stage.settings.selector.hosted !== hosted;
  // Only the fences of this call would learn of a lost write.
  const isCovered = (at: number): boolean =>
    tracker.fencesOf(batch.slots, Uint32Array.of(at))
      .every((fence) => fences.includes(fence));
  return {
    retry,
    isRated: stage.rate !== undefined,
    replacesNothing: targetKey === undefined,
    lacksTests: () => lacksTests(calling),
    lend: (skipped) => {
      if (calls.count <= skipped + 1) take();
      const position = [...calls.next.positions, ...calls.rest]
        .filter(isCovered)[skipped + 1];
      if (position === undefined) return undefined;
      const join = new RecordJoin();
      batch.joinTo(join, Uint32Array.of(position));
      return join.processRequest("", "", {}, true);
    },
    goesOn: () =>
      !stage.run.isPaused && !stage.isHeld && !isLate() &&
      !isEdited() && stage.mayContinue(account) &&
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

/** The stage tests only with the first record of a key, and the last few records can all be bad. */
function lacksTests({ stage, batch, calls }: CallingBatch): boolean {
  const { positions } = calls.next;
  const attempts = batch.attempts[positions[0]!]!;
  if (attempts < stage.settings.retry.maxAttempts) return false;
  const keys = [...positions, ...calls.rest]
    .filter((at) => batch.hasKey(at))
    .map((at) => batch.orderHash(at));
  return calls.count <= givenUpInARowMax || new Set(keys).size < keys.length;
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
  return bytes * parallelism < stage.run.context.options.queueBytesMax &&
    openBytes * parallelism < functionAheadBytesMax;
}
