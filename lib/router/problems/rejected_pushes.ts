/** Finds the producers that push although their pipeline is paused, or does not exist. */
import type { Clock } from "../../base/clock.ts";
import { quote } from "../../base/errors.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { Finder } from "../../core/monitoring/problems/finding.ts";
import { Growth } from "../../core/monitoring/problems/growth.ts";
import type { UntakenPushes } from "../../core/flow/untaken_pushes.ts";

/** A push to a paused or missing pipeline stays a problem for this long. */
const rejectedPushMs = 60_000;
/** The most sources without a pipeline that are a problem at once. A producer can invent any number of them. */
const unreadSourcesMax = 10;

type PausedState = Pick<State, "pipelines" | "sourceIdsOf">;

/** The records that this router has rejected since a pause, by the id of the paused pipeline. */
export function rejectedWhilePaused(
  state: PausedState,
  counts: UntakenPushes["bySource"],
): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  if (counts.size === 0) return sums;
  for (const pipeline of state.pipelines.list()) {
    if (pipeline.enabled) continue;
    const records = state.sourceIdsOf(pipeline)
      .reduce((sum, id) => sum + (counts.get(id)?.records ?? 0), 0);
    if (records > 0) sums.set(pipeline.pipelineId, records);
  }
  return sums;
}

export function rejectedPushFinder(
  state: PausedState,
  untaken: UntakenPushes,
  clock: Clock,
): Finder {
  const growth = new Growth(clock, rejectedPushMs);
  return function* () {
    const recent = new Map(
      [...untaken.bySource].filter(([, count]) =>
        growth.isRecent(count, count.records)
      ),
    );
    for (const [pipeline, records] of rejectedWhilePaused(state, recent)) {
      yield {
        kind: "pushed_while_paused",
        pipeline,
        text: "The pipeline is paused, so it rejects the records of a producer",
        detail: `${records} rejected`,
      };
    }
    for (const id of unreadSources(state, recent).slice(-unreadSourcesMax)) {
      yield {
        kind: "pushed_without_pipeline",
        subject: id,
        text: `No pipeline reads source ${
          quote(id)
        }, so its records are rejected`,
        detail: `${recent.get(id)!.records} rejected`,
      };
    }
  };
}

function unreadSources(
  state: PausedState,
  counts: UntakenPushes["bySource"],
): string[] {
  if (counts.size === 0) return [];
  const read = new Set(
    state.pipelines.list().flatMap((each) => state.sourceIdsOf(each)),
  );
  return [...counts.keys()].filter((id) => !read.has(id));
}
