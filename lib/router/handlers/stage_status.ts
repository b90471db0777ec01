/** Computes the status of a stage for operators, from one process or from several. */
import { hasCounts } from "../../core/flow/counters.ts";
import type { Failure } from "../../core/flow/failure.ts";
import type {
  PipelineReport,
  StageReport,
} from "../../core/flow/front/flow_report.ts";
import type { StageStatus } from "../../../proto/messages/router.ts";
import type {
  FailingReplica,
  StageActivities,
  StageCounts,
} from "../../../proto/messages/sidecar.ts";
import { systemClock } from "../../base/clock.ts";
import { shortReason } from "../../core/flow/recent_errors.ts";
import type { ReplicaFailure } from "../../core/flow/stages/failing_replicas.ts";
import { rateWindowMs } from "../../core/monitoring/limits.ts";
import { mergedRelated } from "../../base/related.ts";

/** A failure as text; empty if there is none. */
export function textOf(failure: Failure | undefined): string {
  return failure === undefined ? "" : `${failure.code}: ${failure.message}`;
}

/** The status of a stage in one process. */
export function statusOf(stage: StageReport, skipped = 0): StageStatus {
  return {
    recordsProcessed: BigInt(stage.processed),
    recordsBuffered: BigInt(stage.buffered + (stage.heldForOrder ?? 0)),
    errors: BigInt(stage.errors),
    avgLatencyMs: stage.avgLatencyMs,
    trouble: textOf(stage.trouble),
    related: [...stage.trouble?.related ?? []],
    conditionFailures: 0n,
    conditionFailure: "",
    recordsFiltered: BigInt(stage.filtered + stage.dropped),
    recordsDeadLettered: BigInt(stage.deadLettered),
    oldestMs: BigInt(Math.round(stage.oldestMs)),
    recordsRepeated: BigInt(stage.repeated),
    ...skipped > 0 && { recordsSkipped: BigInt(skipped) },
    ...stage.missed > 0 && { recordsMissed: BigInt(stage.missed) },
    ...stage.advice && { advice: stage.advice },
    ...stage.limit && { limit: stage.limit },
  };
}

/** The status of a stage without records. */
export const idleStatus: StageStatus = {
  recordsProcessed: 0n,
  recordsBuffered: 0n,
  errors: 0n,
  avgLatencyMs: 0,
  trouble: "",
  related: [],
  conditionFailures: 0n,
  conditionFailure: "",
  recordsFiltered: 0n,
  recordsDeadLettered: 0n,
  oldestMs: 0n,
  recordsRepeated: 0n,
};

/** Whether a stage has had no records and no problem. */
function isIdle(stage: StageReport): boolean {
  return !hasCounts(stage) && stage.buffered === 0 && stage.oldestMs === 0 &&
    stage.trouble === undefined;
}

/** The stages that have had records or have a problem, by pipeline id. */
export function activitiesOf(
  pipelineIds: Iterable<string>,
  reportOf: (pipelineId: string) => PipelineReport | undefined,
  nowMs: number = systemClock.monotonicMs(),
): Record<string, StageActivities> {
  const found = new Map<string, StageActivities>();
  for (const pipelineId of pipelineIds) {
    const all = reportOf(pipelineId)?.stages;
    if (!all || all.values().every(isIdle)) continue;
    const active = [...all].filter(([, stage]) => !isIdle(stage));
    const stages = active.map(([id, stage]) => [id, statusOf(stage)]);
    const counts = active.map(([id, stage]) => [id, countsOf(stage, nowMs)]);
    found.set(pipelineId, {
      stages: Object.fromEntries(stages),
      counts: Object.fromEntries(counts),
    });
  }
  return Object.fromEntries(found);
}

function countsOf(stage: StageReport, nowMs: number): StageCounts {
  const { latency, sent, replayed, settledMs, failing } = stage;
  return {
    latencies: [...latency.counts],
    sent: Object.fromEntries(sent ?? []),
    ...replayed > 0 && { replayed },
    // A router of the last release shows no state if this field is absent.
    hasSettled: nowMs - settledMs <= rateWindowMs,
    ...failing && { failing: failing.map((it) => replicaOf(it, nowMs)) },
  };
}

function replicaOf(
  { replica, failure, errors, isAway, atMs }: ReplicaFailure,
  nowMs: number,
): FailingReplica {
  const trouble = shortReason(textOf(failure));
  return { id: replica.id, trouble, errors, isAway, ageMs: nowMs - atMs };
}

/** Combines the status of a stage from two processes. */
export function sumOf(
  a: StageStatus | undefined,
  b: StageStatus | undefined,
): StageStatus | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const sum = Object.fromEntries(
    Object.entries(a).map(([name, value]) => {
      const other = b[name as keyof StageStatus];
      return [
        name,
        typeof value === "bigint" && typeof other === "bigint"
          ? value + other
          : value || other,
      ];
    }),
  ) as unknown as StageStatus;
  const troubles = new Set([a.trouble, b.trouble].filter(Boolean));
  return {
    ...b,
    ...sum,
    avgLatencyMs: latencyOf(a, b),
    oldestMs: a.oldestMs > b.oldestMs ? a.oldestMs : b.oldestMs,
    trouble: [...troubles].join("; "),
    related: mergedRelated([...a.related, ...b.related]),
  };
}

/** The mean latency, weighted by the number of processed records. */
function latencyOf(a: StageStatus, b: StageStatus): number {
  const [weightA, weightB] = [a, b].map(({ avgLatencyMs, recordsProcessed }) =>
    avgLatencyMs > 0 ? Number(recordsProcessed) : 0
  );
  const weight = weightA! + weightB!;
  if (weight === 0) return Math.max(a.avgLatencyMs, b.avgLatencyMs);
  return (a.avgLatencyMs * weightA! + b.avgLatencyMs * weightB!) / weight;
}
