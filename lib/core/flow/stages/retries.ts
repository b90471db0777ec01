/** The steps that a batch can take after a failure. */
import { RecordStatus } from "../calls/lane_batch.ts";
import type { Failure } from "../failure.ts";
import type { CallingBatch } from "./next_call.ts";
import { noteError } from "./stage_errors.ts";
import type { ServiceCall } from "./stage_service.ts";

/** The wait before the next call, and what can end it earlier. */
export interface Pause {
  readonly ms: number;
  readonly until: "time" | "service is back";
}

/** What a batch does before its next call. Records are given by position. */
export interface NextStep {
  readonly deadLetters: Iterable<number>;
  /** Records that end here, as the stage continues without its service. */
  readonly dropped: Uint32Array;
  readonly pause: Pause | undefined;
}

const none = new Uint32Array(0);

export const callAgain: NextStep = {
  deadLetters: none,
  dropped: none,
  pause: undefined,
};

export const nothingTried: Failure = {
  code: "UNAVAILABLE",
  message: "the service tried none of the records",
};

/** Ends the records of the next call as `on_unavailable` says. */
export function endUnserved(
  { stage, service, batch, calls }: CallingBatch,
): NextStep {
  const { positions } = calls.take();
  if (stage.settings.onUnavailable !== "dead_letter") {
    return { ...callAgain, dropped: positions };
  }
  for (const at of positions) batch.failures.set(at, service.trouble!);
  return { ...callAgain, deadLetters: positions };
}

/** Handles an answer for some of the records. The others are sent again, which does not count as an attempt. */
export function notAllTaken(
  calling: CallingBatch,
  left: Failure,
  { instance }: ServiceCall,
): NextStep {
  const { stage, service, batch, calls } = calling;
  const { positions } = calls.take();
  const refused = batch.positionsWith(positions, RecordStatus.FailedForGood);
  countFailures(calling, refused);
  calls.put(batch.positionsWith(positions, RecordStatus.Open));
  stage.counters.errors++;
  noteError(stage, left);
  service.markUnavailable(instance, left);
  return { ...callAgain, deadLetters: refused };
}

/** Counts a failed attempt for each of these records. */
export function countFailures(
  { stage, batch }: CallingBatch,
  positions: Iterable<number>,
): void {
  const { attempts, firstFailureMs } = batch;
  for (const position of positions) {
    if (!firstFailureMs.has(position)) {
      firstFailureMs.set(position, stage.run.context.ports.clock.nowMs());
    }
    attempts[position] = Math.min(attempts[position]! + 1, 0xffff);
    stage.counters.errors++;
  }
}
