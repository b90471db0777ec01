// Pure: no I/O, no clock, no randomness.
/** What a record owes after a stop or a move, in a version that an edit may have changed since. */
import {
  mayReplace,
  placesFrom,
  placesIn,
  type StagePlace,
} from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { closedExcept, type Dues, onlyPath, outside } from "./dues.ts";
import {
  goalsIn,
  isDedupe,
  type Passage,
  type Said,
  saidOf,
} from "./passage.ts";

/** A sink that "holds" the record needs it only behind an older one. */
export type SinkState = "done" | "holds" | "lacks";

export function stateOf({ stage }: StagePlace, said: Said): SinkState {
  const { hasEnded, hasAll, isOrderOpen, taken } = said;
  if (taken.includes(onlyPath) || hasEnded && !isOrderOpen) return "done";
  if (!hasEnded && !hasAll) return "lacks";
  return mayReplace(stage) ? "holds" : "done";
}

export function duesOfPassage(
  passage: Passage,
  pipeline: CompiledPipeline,
): Dues {
  const places = placesIn(pipeline), goals = goalsIn(pipeline);
  const all = places.map((it) => saidOf(passage, it));
  const said = ({ stage }: StagePlace) => all[stage.index]!;
  const sinks = goals.filter((it) => !isDedupe(it));
  const inState = (state: SinkState) =>
    sinks.filter((it) => stateOf(it, said(it)) === state);
  const holders = inState("holds"), lacking = inState("lacks");
  // Release 0.3.0 noted neither ends nor keys, and let each record pass the stage again.
  const isOf030 = !all.some(({ hasEverEnded }) => hasEverEnded);
  const awaited = goals.filter(isDedupe)
    .filter((it) => said(it).isAwaited || isOf030);
  // If a sink skips the record, nobody knows whether it has arrived there.
  const deduped = goals.filter(isDedupe).filter((it) =>
    !awaited.includes(it) &&
    (said(it).hasEnded ||
      behind(it, sinks).some((sink) => !lacking.includes(sink)))
  );
  const owed = [...holders, ...lacking, ...awaited];
  const closed = closedExcept(pipeline, owed.map(({ stage }) => stage.index));
  const ended = pipeline.sources
    .filter((stage) => behind({ pipeline, stage }, owed).length === 0);
  closed.set(outside, new Set(ended.map(({ id }) => id)));
  return {
    closed,
    holders: idsOf(holders),
    deduped: idsOf(deduped),
    taken: new Map(places.map((it) => [it.stage.id, said(it).taken])),
    unrouted: new Map(places.map((it) => [it.stage.id, said(it).unrouted])),
  };
}

function behind(
  place: StagePlace,
  among: readonly StagePlace[],
): StagePlace[] {
  const ids = idsOf(placesFrom(place));
  return among.filter(({ stage }) => ids.has(stage.id));
}

function idsOf(places: readonly StagePlace[]): ReadonlySet<string> {
  return new Set(places.map(({ stage }) => stage.id));
}
