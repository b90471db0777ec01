/** The status of a pipeline for operators, by stage. It covers all versions of the pipeline that have records. */
import type { StageLimit } from "../../../../proto/messages/router.ts";
import type { Histogram } from "../../monitoring/histogram.ts";
import type { Holder, SharedWaits } from "../admission/shared_waits.ts";
import type { PipelineCounters, StageCounters } from "../counters.ts";
import type { Failure } from "../failure.ts";
import { idleAdvice } from "../limit/limit_reason.ts";
import { isHeldBack, limitsOf } from "../limit/limiting_stages.ts";
import type { StageFacts } from "../limit/stage_facts.ts";
import type { PipelineRun } from "../pipelines/pipeline_run.ts";
import type { ReplicaFailure } from "../stages/failing_replicas.ts";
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
  /** The processed records that wait for an earlier one. `buffered` lacks them. */
  readonly heldForOrder?: number;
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
  readonly replayed: number;
  readonly settledMs: number;
  /** Undefined if no replica fails. */
  readonly failing?: readonly ReplicaFailure[] | undefined;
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
  waits: SharedWaits,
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
      const { id, index, kind } = stage.settings;
      const before = stages.get(id);
      const rests = !before && run.branches === 0 && !stage.trouble &&
        !stage.awaitedQuota && !hasFailingReplicas(stage);
      const report = rests
        ? restingReport(stage.counters, kind === "source")
        : sum(before, stage, facts[index], limits.get(index));
      stages.set(id, withWait(report, waits.get(stage)));
    }
  }
  return { branches, stages };
}

/** Adds the stages that only have counters: the removed ones, and all stages of a paused pipeline. */
export function withStoppedStages(
  running: PipelineReport | undefined,
  kept: PipelineCounters | undefined,
): PipelineReport | undefined {
  if (kept === undefined || kept.size === running?.stages.size) return running;
  const stages = new Map(running?.stages);
  for (const [id, counters] of kept) {
    if (!stages.has(id)) stages.set(id, restingReport(counters, false));
  }
  return { branches: running?.branches ?? 0, stages };
}

/** The records of a source have no ack while other pipelines hold them. */
function withWait(
  report: StageReport,
  holders: readonly Holder[] | undefined,
): StageReport {
  if (holders === undefined) return report;
  const oldestMs = holders.reduce(
    (most, each) => Math.max(most, each.oldestMs),
    report.oldestMs,
  );
  return { ...report, oldestMs };
}

function restingReport(
  counters: StageCounters,
  isSource: boolean,
): StageReport {
  const { processed, errors, deadLettered, filtered, dropped } = counters;
  return {
    isSource,
    processed,
    buffered: 0,
    oldestMs: 0,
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
    replayed: counters.replayed,
    settledMs: counters.settledMs,
    trouble: undefined,
  };
}

/** Adds a version of a stage to its report. All versions share their counters. */
function sum(
  before: StageReport | undefined,
  stage: StageRun,
  facts: StageFacts | undefined,
  limit: StageLimit | undefined,
): StageReport {
  return {
    ...restingReport(stage.counters, stage.settings.kind === "source"),
    buffered: (before?.buffered ?? 0) + stage.buffered,
    heldForOrder: (before?.heldForOrder ?? 0) + stage.heldForOrder,
    oldestMs: Math.max(before?.oldestMs ?? 0, stage.oldestMs),
    trouble: before?.trouble ?? stage.trouble,
    blocked: before?.blocked ?? stage.blockedRecords[0],
    awaitedQuota: before?.awaitedQuota ?? stage.awaitedQuota,
    advice: before?.advice ?? (facts && idleAdvice(facts)),
    isHeldBack: before?.isHeldBack || facts && isHeldBack(facts),
    limit: before?.limit ?? limit,
    failing: before?.failing ??
      (hasFailingReplicas(stage) ? stage.failingReplicas : undefined),
  };
}

function hasFailingReplicas(stage: StageRun): boolean {
  return stage.counters.errors > 0 && stage.failingReplicas.length > 0;
}
