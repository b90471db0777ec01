/**
 * Keeps a replayed record on its way to the stage where it failed. It has started at the source again,
 * and the other branches have had it already.
 */
import { always } from "./condition.ts";
import { reachable, reversed } from "./graph.ts";
import type { Selection } from "./index_list.ts";
import { type Routed, targetsOf } from "./route.ts";
import type { CompiledPipeline } from "./types.ts";

export interface Goal {
  /** The stage where the record failed. */
  readonly stageId: string;
  /** True if it failed because a text had the place of another value. That can have closed other edges too. */
  readonly hadMismatch: boolean;
}

/** Narrows the routes of `count` records from a stage. A record without a goal keeps its routes. */
export function towardGoals(
  { stages }: CompiledPipeline,
  stage: number,
  routed: Routed,
  count: number,
  goalOf: (i: number) => Goal | undefined,
): Routed {
  const { routes } = stages[stage]!;
  if (targetsOf(routes).length < 2) return routed;
  const back = reversed(stages.map(({ routes }) => targetsOf(routes)));
  const setOf = (records: Selection) =>
    new Set(records === "all" ? Array(count).keys() : records);
  const targets = routed.targets.map(({ stage, records }) => ({
    stage,
    records: setOf(records),
    condition: routes.kind === "edges"
      ? routes.edges.find(({ target }) => target === stage)!.condition
      : undefined,
  }));
  const unrouted = setOf(routed.unrouted);
  for (const i of new Set(targets.flatMap(({ records }) => [...records]))) {
    const goal = goalOf(i);
    const end = stages.findIndex(({ id }) => id === goal?.stageId);
    if (!goal || end < 0 || end === stage) continue;
    const way = reachable(back, [end]);
    if (!way.has(stage)) continue;
    const taking = targets.filter(({ records }) => records.has(i));
    // If the way no longer takes the record, another condition may take it for the first time.
    const isOnWay = taking.some((each) => way.has(each.stage));
    const skipped = taking.filter(({ stage, condition }) =>
      !way.has(stage) && (isOnWay || condition === always) &&
      !(goal.hadMismatch && condition?.reads.has("payload"))
    );
    for (const { records } of skipped) records.delete(i);
    if (skipped.length === taking.length) unrouted.add(i);
  }
  return {
    ...routed,
    targets: targets.filter(({ records }) => records.size > 0).map((
      { stage, records },
    ) => ({ stage, records: Uint32Array.from(records) })),
    unrouted: Uint32Array.from(unrouted).sort(),
  };
}
