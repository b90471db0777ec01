/** Keeps a replayed record from the branches that have had it already. */
import { always } from "./expressions/condition.ts";
import { reachable, reversed } from "./graph.ts";
import type { Selection } from "./index_list.ts";
import { type Routed, targetsOf } from "./route.ts";
import type { CompiledPipeline } from "./types.ts";

/** The next stages that took a record from the stage `from`, although the condition of another edge failed on it. */
export interface SentOn {
  readonly from: string;
  readonly to: readonly string[];
}

/** For each record on which a condition fails, the indexes of the stages that take it all the same. */
export function takersOfFailed(
  { targets, failures }: Routed,
): ReadonlyMap<number, readonly number[]> {
  const takers = new Map<number, number[]>();
  if (failures === undefined) return takers;
  for (const i of failures.keys()) takers.set(i, []);
  for (const { stage, records } of targets) {
    for (const i of records === "all" ? takers.keys() : records) {
      takers.get(i)?.push(stage);
    }
  }
  return takers;
}

/**
 * Narrows the routes of `count` records from a stage. A record that has started at the source again has a goal: the id
 * of the stage where it failed. A record without a goal keeps its routes.
 */
export function towardGoals(
  { stages }: CompiledPipeline,
  stage: number,
  routed: Routed,
  count: number,
  goalOf: (i: number) => string | undefined,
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
    const end = stages.findIndex(({ id }) => id === goal);
    if (end < 0 || end === stage) continue;
    const way = reachable(back, [end]);
    if (!way.has(stage)) continue;
    const taking = targets.filter(({ records }) => records.has(i));
    // If the way no longer takes the record, another condition may take it for the first time.
    const isOnWay = taking.some((each) => way.has(each.stage));
    const skipped = taking.filter(({ stage, condition }) =>
      !way.has(stage) && (isOnWay || condition === always)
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
