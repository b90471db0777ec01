/** Names the stage that limits a long run, once. */
import { systemClock } from "../../../base/clock.ts";
import type { OnceProgress } from "../../../router/once/once_run.ts";
import { limitText } from "../../../core/flow/limit/limit_reason.ts";
import { clearLine } from "./progress_line.ts";

/** A shorter run does not name the stage that limits it. */
const limitNoteMs = 10_000;

/** Returns a listener for the progress. Every long run has a limit, so one without advice gets no note. */
export function limitNote(
  note: (text: string) => void,
): (progress: OnceProgress) => void {
  let dueMs = systemClock.monotonicMs() + limitNoteMs;
  return ({ reports = [] }) => {
    if (systemClock.monotonicMs() < dueMs) return;
    for (const [stageId, { limit }] of reports) {
      if (!limit?.advice) continue;
      dueMs = Infinity;
      clearLine();
      note(limitText(stageId, limit));
    }
  };
}
