// Pure: no I/O, no clock, no randomness.
/**
 * What a record that comes again still owes in one version of a pipeline. It skips a stage only with proof: its branch
 * to that stage has ended, and nobody has since asked for the record again. An edit, a clean stop, a replay, a repair
 * and a reset for some sinks each make such a value, and a record can have several.
 */
import { reachable, reversed } from "../../topology/graph.ts";
import {
  isSinkPlace,
  nextStages,
  pathsTo,
  placesFrom,
  type StagePlace,
} from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import type { ResentKeys } from "./resent_keys.ts";

/** The edges that a record does not take: for the id of a stage, the ids of next stages. */
export type ClosedEdges = ReadonlyMap<string, ReadonlySet<string>>;

/** By the id of a stage: the lineages of the paths on which it has got the whole record. */
export type Paths = ReadonlyMap<string, readonly number[]>;

/** Stands for the only path to a stage. Unlike its lineage, it stays if an edit adds a stage. */
export const onlyPath = -1;
/** The id from which an edge leads to each source stage. */
export const outside = "";

/** Records with the same history share it. */
export interface Dues {
  readonly closed: ClosedEdges;
  /** The stages that have confirmed the record, or have stored it as a dead letter. */
  readonly taken?: Paths;
  /** The stages whose routes did not take the record, and that have stored it as a dead letter. */
  readonly unrouted?: Paths;
  /** The ids of the sinks that have all of the record, but get it again behind an older record with its key. */
  readonly holders?: ReadonlySet<string>;
  /** The keys of these older records. */
  readonly resent?: ResentKeys | undefined;
  /** The ids of the dedupe stages that are done with the record, and so must not remember its key now. */
  readonly deduped?: ReadonlySet<string>;
  /** True for a repair, which a sink needs only for the records that it can replace. */
  readonly needsKey?: boolean;
}

/** A record, or one of its parts, at an edge. */
export interface Offered {
  readonly isPart: boolean;
  readonly lineage: number;
  /** Undefined unless the edge leads to a sink. The key is undefined if the sink cannot replace the record. */
  readonly sink?: { readonly key: string | undefined } | undefined;
}

/** A branch of a record that has not ended. */
export interface Branch {
  readonly place: StagePlace;
  readonly dues: readonly Dues[];
}

/** What the branches of a record have yet to reach. */
export interface Ahead {
  /** The stages that may still get it. */
  readonly open: readonly StagePlace[];
  /** The holders that it has yet to reach, and that have got no older record so far. */
  readonly holders: readonly StagePlace[];
  /** The sinks that need it again, even if they have confirmed it before. */
  readonly again: readonly StagePlace[];
}

/** True if the record does not go from the stage with the id `from` to the stage `to`. */
export function skipsEdge(
  { closed, taken, holders, resent, needsKey }: Dues,
  from: string,
  to: StagePlace,
  record: Offered,
): boolean {
  const { id } = to.stage, { sink } = record;
  if (closed.get(from)?.has(id) || isAmong(record, taken?.get(id))) return true;
  if (holders?.has(id)) return !resent?.has(to, sink?.key);
  return needsKey === true && sink !== undefined && sink.key === undefined;
}

export function isAmong(
  { isPart, lineage }: Offered,
  paths: readonly number[] = [],
): boolean {
  return !isPart && (paths.includes(onlyPath) || paths.includes(lineage));
}

/** Closes the edges that lead to none of the stages with these indexes. */
export function closedExcept(
  pipeline: CompiledPipeline,
  goals: readonly number[],
): Map<string, Set<string>> {
  const { stages } = pipeline, next = nextStages(pipeline);
  const way = reachable(reversed(next), goals);
  return new Map(stages.map(({ id }, from) => [
    id,
    new Set(
      next[from]!.filter((to) => !way.has(to)).map((to) => stages[to]!.id),
    ),
  ]));
}

export function aheadOf(branches: readonly Branch[]): Ahead {
  const open: StagePlace[] = [], holders: StagePlace[] = [];
  const again: StagePlace[] = [];
  for (const { place: start, dues } of branches) {
    const isClosed = (from: string, to: string) =>
      dues.some(({ closed }) => closed.get(from)?.has(to));
    for (const place of placesFrom(start, isClosed)) {
      const holding = dues.filter((it) => it.holders?.has(place.stage.id));
      const isThere = place.stage.id === start.stage.id;
      const mayStay = !isThere &&
        holding.some((it) => !it.resent?.hasAny(place));
      (mayStay ? holders : open).push(place);
      const isAgain = holding.length > 0 ||
        isThere && isSinkPlace(place) && pathsTo(place) === 1;
      if (isAgain && !mayStay) again.push(place);
    }
  }
  return { open, holders, again };
}
