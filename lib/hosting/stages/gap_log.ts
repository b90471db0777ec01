/** Logs the open gaps of the cluster at the start of a router, and again until they are accepted. */
import type { Clock } from "../../base/clock.ts";
import { log } from "../../base/log.ts";
import { onBeat, type Scheduler } from "../../base/scheduler.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import { gapLogAgainMs, gapLogLookMs } from "../limits.ts";
import type { GapState } from "./gap_checkpoints.ts";
import { openGaps } from "./open_gaps.ts";

export function logOpenGaps(
  state: GapState,
  { clock, scheduler }: { clock: Clock; scheduler: Scheduler },
): { close(): void } {
  /** When each stage with open gaps was last logged. */
  let logged = new Map<string, number>();
  const look = (): void => {
    const nowMs = clock.monotonicMs();
    const before = logged;
    logged = new Map();
    for (const { pipelineId, stageId, gaps } of openGaps(state)) {
      const stage = hostedName(pipelineId, stageId);
      const lastMs = before.get(stage) ?? -Infinity;
      const isDue = nowMs - lastMs >= gapLogAgainMs;
      if (isDue) log.warn("Gap not accepted", { stage, reason: gaps.summary });
      logged.set(stage, isDue ? nowMs : lastMs);
    }
    cancel = onBeat(scheduler).after(gapLogLookMs, look);
  };
  let cancel = onBeat(scheduler).after(gapLogLookMs, look);
  return { close: () => cancel() };
}
