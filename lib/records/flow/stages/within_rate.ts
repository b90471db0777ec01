/** Applies the `rate` of a stage to its calls. */
import { StageRate } from "../../rate/stage_rate.ts";
import type { LaneBatch } from "../calls/lane_batch.ts";
import type { StageScope } from "./stage_scope.ts";

/** How many of the first positions a call can have now. Records with a cached answer are free. */
export function withinRate(
  { rate, isCached }: Pick<StageScope, "rate" | "isCached">,
  batch: LaneBatch,
  positions: Uint32Array,
  nowMs: number,
): number {
  let left = rate?.allowed(nowMs) ?? Infinity;
  if (left >= positions.length) return positions.length;
  if (!isCached) return left;
  const over = positions.findIndex((position) =>
    !isCached(batch, position, nowMs) && --left < 0
  );
  return over < 0 ? positions.length : over;
}

/** The rate of a new version holds at once, also for the records in older versions. */
export function adoptRate({ settings, counters }: StageScope): void {
  if (settings.kind === "relay") return;
  if (settings.rate === undefined) counters.rate = undefined;
  else if (counters.rate) counters.rate.perSecond = settings.rate;
  else counters.rate = new StageRate(settings.rate);
}
