/** Applies the `rate` of a stage to its calls. */
import { cachedRecordsIn } from "../../records/lookup_result_view.ts";
import { log } from "../../../base/log.ts";
import { RateQuota } from "../../rate/rate_quota.ts";
import { StageRate } from "../../rate/stage_rate.ts";
import type { StageScope } from "./stage_scope.ts";

/** Returns the function that tells the stage's rate how a call has ended. Undefined without a rate. */
export function beginRated(
  { rate, settings, run }: StageScope,
  startMs: number,
): ((answer: Uint8Array | undefined) => void) | undefined {
  if (!rate) return undefined;
  const end = rate.beginCall(startMs);
  return (answer) => {
    const cached = answer && settings.kind === "lookup"
      ? cachedRecordsIn(answer)
      : 0;
    end(run.context.ports.clock.monotonicMs(), cached);
  };
}

/** The rate of a new version holds at once, also for the records in older versions. */
export function adoptRate({ settings, counters, run }: StageScope): void {
  const { kind, id: stageId, rate } = settings;
  if (kind === "relay" || rate === counters.rate?.perSecond) return;
  if (rate === undefined) {
    counters.rate = undefined;
    return;
  }
  const { rates, clock, warn = log.warn } = run.context.ports;
  const named = { pipelineId: run.pipeline.id, stageId, rate };
  const quota = rates && new RateQuota(named, { rates, clock, warn });
  if (counters.rate) counters.rate.change(rate, quota);
  else counters.rate = new StageRate(rate, quota);
}
