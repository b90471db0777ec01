/**
 * Finds the queries whose run is due, and delivers nothing. The cause does not matter. All times come from
 * the replicated state, so neither a restart nor a move to another router makes the wait begin again.
 */
import type { Clock } from "../../base/clock.ts";
import type { StageName } from "../../connectors/shared/contract/contract.ts";
import {
  surelyDueMs,
  triggerName,
} from "../../connectors/shared/schedule/last_run.ts";
import { noteIn } from "../hosting/stages/gap_checkpoints.ts";
import { lastRunOf } from "../hosting/stages/scheduled_sources.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { Finder } from "../../core/monitoring/problems/finding.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";

/** A run is stalled if it delivers nothing for this long, and for this many times the duration of the last run. */
const stalledRunMs = 600_000;
const stalledRunFactor = 2;
/** Time for which a source is left out of the looks after its runs were found in order. */
const runLookMs = 30_000;

interface RunSource {
  readonly stage: StageName;
  readonly sourceId: string;
}

export interface StalledRunParts<Source extends RunSource> {
  readonly state: State;
  readonly clock: Clock;
  readonly sources: () => Iterable<Source>;
  /** False if another router reads the source, if it has ended, or if its records are in flight. */
  readonly isAwaited: (source: Source) => boolean;
}

export function stalledRunFinder<Source extends RunSource>(
  { state, clock, sources, isAwaited }: StalledRunParts<Source>,
): Finder {
  const nextLookMs = new WeakMap<Source, number>();
  return function* () {
    const lookMs = clock.monotonicMs();
    for (const source of sources()) {
      if (lookMs < (nextLookMs.get(source) ?? -Infinity)) continue;
      if (clock.nowMs() < deadlineOf(state, source) || !isAwaited(source)) {
        nextLookMs.set(source, lookMs + runLookMs);
        continue;
      }
      yield {
        kind: "source_stalled",
        pipeline: source.stage.pipelineId,
        stage: source.stage.stageId,
        text: `A run is due, and has delivered nothing for over ${
          stalledRunMs / 60_000
        } minutes`,
      };
    }
  };
}

/** The source must deliver a record, or end its run, before this time. */
function deadlineOf(state: State, { stage, sourceId }: RunSource): number {
  const pipeline = state.pipelines.get(stage.pipelineId);
  if (!pipeline?.enabled) return Infinity;
  const { isScheduled, hasOpenRuns, describes } = storedPlan(pipeline).stages
    .find(({ id }) => id === stage.stageId)?.facts ?? {};
  if (hasOpenRuns) return Infinity;
  // A query without a schedule has one run.
  if (!isScheduled && describes !== "result") return Infinity;
  const last = isScheduled ? lastRunOf(state, stage) : undefined;
  const triggerMs = Number(noteIn(state, stage, triggerName) ?? 0);
  const sinceMs = Math.max(
    pipeline.updatedAtMs,
    last ? surelyDueMs(last, triggerMs) : 0,
    state.offsets.get(sourceId, 0)?.committedAtMs ?? 0,
  );
  const usualMs = last?.tookMs ?? 0;
  return sinceMs + Math.max(stalledRunMs, stalledRunFactor * usualMs);
}
