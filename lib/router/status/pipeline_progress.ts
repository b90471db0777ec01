// Pure: no I/O, no clock, no randomness.
/** Finds in the reports of routers and sidecars what the records of a pipeline do. */
import type {
  PipelineProgress,
  SourceLag,
} from "../../../proto/messages/router.ts";
import type { StageActivities } from "../../../proto/messages/sidecar.ts";
import type { Pipeline } from "../../../proto/messages/state.ts";
import { ownEntry } from "../../base/own_entry.ts";
import {
  readerSuffix,
  sourceIdsOf,
} from "../../core/topology/buffer_stages.ts";
import { hostedPlans } from "../../pipelines/plan/stored_plan.ts";

/** The reports of some processes, each by pipeline id. */
export interface Reports {
  readonly reports: readonly Readonly<Record<string, StageActivities>>[];
  /** False if a process has not answered. */
  readonly isComplete: boolean;
}

/** The source stages whose records go into a buffer. Their acks settle nothing. */
export function bufferedSources(
  pipeline: Readonly<Pipeline>,
): ReadonlySet<string> {
  const config = hostedPlans([pipeline])[0]?.config;
  return config?.buffer ? sourceIdsOf(config) : new Set();
}

/** True if the stage cannot work in one of the processes. */
export function hasTrouble(
  pipelineId: string,
  stageId: string,
  { reports }: Reports,
): boolean {
  return reports.some((it) =>
    ownEntry(ownEntry(it, pipelineId)?.stages, stageId)?.trouble
  );
}

/** `lags` are by stage id. */
export function progressOf(
  pipeline: Readonly<Pipeline>,
  { reports, isComplete }: Reports,
  lags: ReadonlyMap<string, SourceLag> = new Map(),
): PipelineProgress {
  const buffered = bufferedSources(pipeline);
  const own = reports.flatMap((it) => ownEntry(it, pipeline.pipelineId) ?? []);
  const stages = own.flatMap(({ stages }) => Object.values(stages));
  const agesMs = [
    ...stages.map(({ oldestMs }) => Number(oldestMs)),
    ...lags.values().map(({ ageMs }) => Number(ageMs)),
  ];
  return {
    hasSettled: own.flatMap(({ counts }) => Object.entries(counts))
      .some(([id, { hasSettled }]) => hasSettled && !buffered.has(id)),
    hasRecords: stages.some(({ recordsBuffered }) => recordsBuffered > 0n) ||
      lags.entries()
        .some(([id, { amount }]) => amount > 0n && id.endsWith(readerSuffix)),
    oldestMs: agesMs.reduce((a, b) => Math.max(a, b), 0),
    isComplete,
  };
}
