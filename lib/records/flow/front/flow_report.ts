/** The status of a pipeline for operators, by stage. It covers all versions of the pipeline that have records. */
import type { StageLimit } from "../../../../proto/messages/router.ts";
import type { Histogram } from "../../../monitor/histogram.ts";
import type { Failure } from "../failure.ts";
import { idleAdvice } from "../limit/limit_reason.ts";
import { isHeldBack, limitsOf } from "../limit/limiting_stages.ts";
import type { StageFacts } from "../limit/stage_facts.ts";
import type { PipelineRun } from "../pipelines/pipeline_run.ts";
import type { HeldRecord } from "../stages/held_record.ts";
import type { StageRun } from "../stages/stage_run.ts";

export interface PipelineReport {
  /** Records in the pipeline. A record counts once for each place where it is in flight. */
  readonly branches: number;
  /** By stage id. */
  readonly stages: ReadonlyMap<string, StageReport>;
}

export interface StageReport {
  readonly isSource: boolean;
  readonly processed: number;
  readonly buffered: number;
  /** Time since the oldest of these records arrived. 0 if there is none. */
  readonly oldestMs: number;
  readonly errors: number;
  readonly deadLettered: number;
  readonly filtered: number;
  readonly unrouted: number;
  readonly dropped: number;
  readonly repeated: number;
  readonly missed: number;
  /** Average duration of the answered calls. */
  readonly avgLatencyMs: number;
  /** As in StageCounters. */
  readonly latency: Histogram;
  readonly sent: ReadonlyMap<string, number> | undefined;
  /** Why the stage waits. Undefined if it does not wait. */
  readonly trouble: Failure | undefined;
  /** The oldest record that keeps failing. */
  readonly blocked?: HeldRecord | undefined;
  /** A refusal that is no trouble yet, because its quota may still fill. */
  readonly awaitedQuota?: Failure | undefined;
  /** How the stage could be faster. */
  readonly advice?: string | undefined;
  /** Defined if the stage limits its pipeline. */
  readonly limit?: StageLimit | undefined;
  /** True if its records wait only for another stage. */
  readonly isHeldBack?: boolean | undefined;
}

/** Sums up all versions of a pipeline. Returns undefined if there is none. */
export function reportOf(
  runs: readonly PipelineRun[],
): PipelineReport | undefined {
  if (runs.length === 0) return undefined;
  const stages = new Map<string, StageReport>();
  let branches = 0;
  for (const run of runs) {
    branches += run.branches;
    // There may be thousands of idle pipelines.
    const facts = run.branches > 0 ? run.stages.map(({ facts }) => facts) : [];
    const limits = limitsOf(facts);
    for (const stage of run.stages) {
      const { id, index } = stage.settings;
      const before = stages.get(id);
      stages.set(id, sum(before, stage, facts[index], limits.get(index)));
    }
  }
  return { branches, stages };
}

/** Adds a version of a stage to its report. All versions share their counters. */
function sum(
  before: StageReport | undefined,
  stage: StageRun,
  facts: StageFacts | undefined,
  limit: StageLimit | undefined,
): StageReport {
  const { counters } = stage;
  const { processed, errors, deadLettered, filtered, dropped } = counters;
  return {
    isSource: stage.settings.kind === "source",
    processed,
    buffered: (before?.buffered ?? 0) + stage.buffered,
    oldestMs: Math.max(before?.oldestMs ?? 0, stage.oldestMs),
    errors,
    deadLettered,
    filtered,
    unrouted: counters.unrouted,
    dropped,
    repeated: counters.repeated,
    missed: counters.missed,
    avgLatencyMs: counters.calls === 0 ? 0 : counters.callMs / counters.calls,
    latency: counters.latency,
    sent: counters.sent,
    trouble: before?.trouble ?? stage.trouble,
    blocked: before?.blocked ?? stage.blockedRecords[0],
    awaitedQuota: before?.awaitedQuota ?? stage.awaitedQuota,
    advice: before?.advice ?? (facts && idleAdvice(facts)),
    isHeldBack: before?.isHeldBack || facts && isHeldBack(facts),
    limit: before?.limit ?? limit,
  };
}
