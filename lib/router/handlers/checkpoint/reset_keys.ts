/** Finds the dedupe stages that must let the records of a reset pass. */
import { systemClock } from "../../../base/clock.ts";
import { quote } from "../../../base/errors.ts";
import { placesOf } from "../../../connectors/connectors.ts";
import { startMsOf } from "../../../connectors/shared/source/start_time.ts";
import {
  dedupeStagesIn,
  hostedName,
} from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { progressName } from "../../../core/flow/admission/progress_name.ts";
import type { ServiceDirectory } from "../../../core/flow/ports.ts";
import { takesSource } from "../../../core/flow/pipelines/takes_source.ts";
import { readerSuffix } from "../../../core/topology/buffer_stages.ts";
import type { SourceStage } from "../../../core/topology/types.ts";
import { stagesBehind } from "../../../pipelines/plan/checks/edge_checks.ts";
import { nameOf } from "../../../pipelines/plan/edits/effect.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { writtenId } from "../../../pipelines/plan/replay_start.ts";
import { shownId } from "../../../pipelines/plan/shown_ids.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { presentCursor } from "../../hosting/stages/start_cursors.ts";
import { erasKey, type NextEra } from "../../hosting/stages/stored_eras.ts";

/** What a reset does to dedupe stages. */
export interface ResetKeys {
  /** By `erasKey`. */
  readonly eras: ReadonlyMap<string, NextEra>;
  readonly warnings: readonly string[];
}

export const keptKeys: ResetKeys = { eras: new Map(), warnings: [] };

/** For a reset that moves back the source with this name of progress. */
export function forgottenKeys(
  state: State,
  services: Partial<Pick<ServiceDirectory, "source">> | undefined,
  source: string,
): ResetKeys {
  const eras = new Map<string, NextEra>(), warnings: string[] = [];
  const all = state.pipelines.list();
  const own = all.filter(({ pipelineId }) =>
    source.endsWith(progressName("", pipelineId))
  );
  for (const pipeline of own.length > 0 ? own : all) {
    const { pipelineId, config } = pipeline;
    if (dedupeStagesIn(config).length === 0) continue;
    const plan = storedPlan(pipeline), ending = progressName("", pipelineId);
    const sourceId = source.endsWith(ending)
      ? source.slice(0, -ending.length)
      : source;
    const registered = services?.source?.(sourceId);
    const sources = plan.running.pipeline?.sources ?? [];
    const takers = sources.filter(({ selector }) =>
      takesSource(selector, sourceId, registered)
    );
    // A service that is away has no name and no labels.
    const guessed = registered || takers.length > 0 || isStage(state, sourceId)
      ? []
      : sources.filter((stage) => maySelect(state, stage));
    const readerIds = takers.concat(guessed).map(({ id }) =>
      hostedName(pipelineId, writtenId(id) + readerSuffix)
    );
    for (const { id } of dedupesBehind(plan, takers.concat(guessed))) {
      const sourceIds = [...new Set([sourceId, ...readerIds])];
      eras.set(erasKey(pipelineId, id), { source, sourceIds });
    }
    // A wrong guess costs no keys, except behind a buffer, whose records do not name their source.
    const losers = plan.config.buffer ? takers.concat(guessed) : takers;
    const whose = takers.length > 0
      ? "this source"
      : "each source that can be this one";
    for (const stage of dedupesBehind(plan, losers)) {
      warnings.push(
        `The dedupe stage ${nameOf(stage)} of pipeline ${
          quote(shownId(plan.config))
        } forgets its keys for ${whose}, so each key passes once more`,
      );
    }
  }
  return { eras, warnings };
}

/** True if a reset to this number brings back a settled record. Behind a refused record, later ones can be settled. */
export function movesBackTo(
  state: State,
  sourceId: string,
  partition: number | undefined,
  next: bigint,
): boolean {
  const passed = state.offsets.list(sourceId).filter((it) => it.offset >= next);
  const held = state.partitionHolds.list(sourceId).filter(({ hold }) => hold);
  return next === 0n ||
    [...passed, ...held].some((each) =>
      each.partition === (partition ?? each.partition)
    );
}

/**
 * False if a reset to this time, with these cursors, goes to the end or skips records. Only some cursors have an order.
 * For the others, a source is taken to have read no record from a time after its last commit.
 */
export function movesBackInTime(
  state: State,
  sourceId: string,
  time: string,
  cursors: ReadonlyMap<number, string>,
): boolean {
  return cursors.entries().some(([partition, cursor]) => {
    const present = presentCursor(state, sourceId, partition)?.cursor;
    if (cursor === present) return false;
    const reached = placesOf(present ?? ""), wanted = placesOf(cursor);
    if (reached.length > 0 && wanted.length > 0) {
      return reached.some(({ log, number }) =>
        number > (wanted.find((each) => each.log === log)?.number ?? -1n)
      );
    }
    const committedMs = state.offsets.get(sourceId, partition)?.committedAtMs;
    return startMsOf(time)! <= (committedMs ?? systemClock.nowMs());
  });
}

/** True for a connector, a function or a service at an address. No stage selects these by another name. */
function isStage(state: State, sourceId: string): boolean {
  return state.pipelines.list().some((pipeline) =>
    storedPlan(pipeline).running.pipeline?.sources.some(({ selector }) =>
      selector.serviceName === sourceId && (selector.hosted || selector.address)
    )
  );
}

/** True unless the stage names another source that has offsets. */
function maySelect(state: State, { selector }: SourceStage): boolean {
  return !selector.hosted &&
    state.offsets.list(selector.serviceName).length === 0;
}

function dedupesBehind(
  plan: Plan,
  sources: readonly SourceStage[],
): ReturnType<typeof stagesBehind> {
  return stagesBehind(plan, sources.map(({ id }) => writtenId(id)))
    .filter(({ config }) => config.dedupe);
}
