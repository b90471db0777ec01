/** Cancels a call once it is overdue, so that a silent replica does not hold up the others until the timeout. */
import type { PipelineScope } from "./stage_scope.ts";

/** Time between two checks for that. */
const overdueLookMs = 1_000;

export interface OverdueWatch {
  /** The signal for the call. It also follows that of the pipeline. */
  readonly signal: AbortSignal;
  end(): void;
}

export function watchOverdue(
  run: PipelineScope,
  isOverdue: () => boolean,
): OverdueWatch {
  const { scheduler } = run.context.ports;
  const leaving = new AbortController(), outer = run.signalFor(true);
  const leave = (): void => leaving.abort();
  const look = (): void => {
    if (isOverdue()) leave();
    else cancel = scheduler.after(overdueLookMs, look);
  };
  let cancel = scheduler.after(overdueLookMs, look);
  outer.addEventListener("abort", leave);
  const end = (): void => {
    cancel();
    outer.removeEventListener("abort", leave);
  };
  return { signal: leaving.signal, end };
}
