// Pure: no I/O, no clock, no randomness.
/**
 * Compares the old and the new versions of pipelines that were edited together, for the records that wait in them.
 * A stage is altered if it can get other records than before. Take `in -> enrich -> book` and `in -> mail`:
 *
 *   book gets another address     nothing is altered
 *   enrich gets other code        book is altered
 *   a mask comes before mail      mask and mail are altered
 *   book and mail swap addresses  both are altered, because an id no longer names its sink
 */
import { isDeepStrictEqual } from "node:util";
import { reachable, reversed } from "./graph.ts";
import {
  conditionsBefore,
  haveSameIds,
  type Inlet,
  inletsOf,
  isSinkPlace,
  nextStages,
  pathsTo,
  placesFrom,
  placesIn,
  sinkTargetOf,
  type StagePlace,
} from "./places.ts";
import type { CompiledPipeline } from "./types.ts";

export interface PipelineChange {
  /** The versions that waiting records have met. Undefined if the pipeline did not run. */
  readonly befores: readonly (CompiledPipeline | undefined)[];
  readonly after: CompiledPipeline;
}

interface Compared extends PipelineChange {
  /** The edges that are new, or that can bring other records. */
  readonly fresh: Inlet[];
  /** Indexes in `after`. */
  readonly altered: Set<number>;
}

export class JointEdit {
  readonly #changes: ReadonlyMap<string, Compared>;
  readonly #oldSinks: readonly StagePlace[];
  /** The targets of the new sinks that are altered, or that had another target. */
  readonly #claimed: ReadonlySet<string>;

  constructor(changes: readonly PipelineChange[]) {
    this.#changes = new Map(changes.map((it) => [it.after.id, compared(it)]));
    this.#oldSinks = changes.flatMap(({ befores }) => befores)
      .flatMap((before) => before ? placesIn(before) : []).filter(isSinkPlace);
    const sinks = changes.flatMap(({ after }) => placesIn(after))
      .filter(isSinkPlace);
    this.#claimed = new Set(
      sinks.filter((it) => this.#isAltered(it) || this.#formerOf(it).length > 0)
        .map(sinkTargetOf),
    );
    for (const { pipeline, stage } of sinks.filter(this.#isSwitched, this)) {
      const { fresh, altered } = this.#changes.get(pipeline.id)!;
      fresh.push(...inletsOf(pipeline).filter(({ toId }) => toId === stage.id));
      altered.add(stage.index);
    }
  }

  /** The stage with the same ids in the new version. */
  presentOf({ pipeline, stage }: StagePlace): StagePlace | undefined {
    const after = this.#changes.get(pipeline.id)?.after;
    const present = after?.stages.find(({ id }) => id === stage.id);
    return present && { pipeline: after!, stage: present };
  }

  /**
   * True if the records that wait at an old stage must start again. They also must if a branch behind the stage may
   * have moved to a path that does not pass it, or if `skipsEdges` keeps them from a part of what has changed.
   */
  restartsAt(waiting: StagePlace, skipsEdges: boolean): boolean {
    if (this.#isAltered(waiting)) return true;
    if (!placesFrom(waiting).some(this.#isAltered, this)) return false;
    const behind = placesFrom(this.presentOf(waiting)!);
    const ids = new Set(behind.map(({ stage }) => stage.id));
    return skipsEdges ||
      this.#changes.values().some(({ after, fresh }) =>
        fresh.some(({ fromId }) =>
          after.id !== waiting.pipeline.id || !ids.has(fromId)
        )
      );
  }

  /**
   * True if the pipeline has got a sink, or another route to one, that the records at an old stage have passed by.
   * They are sent there too, because a next edit may remove the sink that they wait for.
   */
  opensBeside(waiting: StagePlace): boolean {
    const present = this.presentOf(waiting), olds = placesIn(waiting.pipeline);
    if (present === undefined) return false;
    const behind = placesFrom(present).map(({ stage }) => stage);
    return placesIn(present.pipeline).filter(isSinkPlace).some((sink) => {
      const old = olds.find((it) => haveSameIds(it, sink));
      const isOpened = !old || pathsTo(old) < pathsTo(sink) ||
        !isDeepStrictEqual(
          conditionsBefore(old),
          conditionsBefore(sink),
        );
      return isOpened && !behind.includes(sink.stage);
    });
  }

  /** The stages of a new version that records pass when they start again. They have left these old stages. */
  wayIn(
    after: CompiledPipeline,
    left: readonly StagePlace[],
  ): ReadonlySet<number> {
    const next = nextStages(after);
    const starts = left.filter(({ pipeline }) => pipeline.id === after.id)
      .flatMap((it) => this.presentOf(it)?.stage.index ?? []);
    const goals = reachable(next, starts)
      .union(this.#changes.get(after.id)!.altered);
    const sources = after.sources.map(({ index }) => index);
    return reachable(reversed(next), [...goals, ...sources]);
  }

  /**
   * True if a new stage has what an old stage has confirmed. `owed` are the old sinks that the record has yet to
   * reach. Another sink's receipt never counts for them, even if both have one target.
   */
  standsFor(
    present: StagePlace,
    old: StagePlace,
    owed: readonly StagePlace[],
  ): boolean {
    const hasSameIds = haveSameIds(present, old);
    if (isSinkPlace(present) !== isSinkPlace(old)) return false;
    if (!isSinkPlace(old) || hasSameIds && haveSameTarget(present, old)) {
      return hasSameIds;
    }
    const isHeir = hasSameIds
      ? !this.#isSwitched(present) && !this.#hasMoved(old)
      : haveSameTarget(present, old) &&
        (present.pipeline.id !== old.pipeline.id || !this.#isKept(old));
    return isHeir &&
      owed.filter((it) => !haveSameIds(it, old) || !haveSameTarget(it, old))
        .every((it) =>
          !haveSameTarget(it, present) &&
          (!haveSameIds(it, present) || this.#hasMoved(it))
        );
  }

  /** True for an old stage that is gone, too. */
  #isAltered(place: StagePlace): boolean {
    const present = this.presentOf(place);
    return present === undefined ||
      this.#changes.get(place.pipeline.id)!.altered.has(present.stage.index);
  }

  /** The old sinks with the same ids and another target. */
  #formerOf(sink: StagePlace): readonly StagePlace[] {
    return this.#oldSinks.filter((old) =>
      haveSameIds(old, sink) && !haveSameTarget(old, sink)
    );
  }

  /** True if a sink has got another target, which is not the new address of its old one. */
  #isSwitched(sink: StagePlace): boolean {
    const former = this.#formerOf(sink);
    return former.some(this.#hasMoved, this) ||
      former.length > 0 &&
        this.#oldSinks.some((old) =>
          !haveSameIds(old, sink) && haveSameTarget(old, sink)
        );
  }

  #isKept(old: StagePlace): boolean {
    const present = this.presentOf(old);
    return present !== undefined && haveSameTarget(present, old);
  }

  #hasMoved(old: StagePlace): boolean {
    return !this.#isKept(old) && this.#claimed.has(sinkTargetOf(old));
  }
}

/** True if an old sink has all that `present` could get of a record, however the new version splits it. */
export function coversAll(
  old: StagePlace,
  present: StagePlace,
  owed: readonly StagePlace[],
): boolean {
  if (!isSinkPlace(old) || pathsTo(present) > pathsTo(old)) return false;
  return !owed.some((it) => haveSameIds(it, old) || haveSameTarget(it, old));
}

function haveSameTarget(a: StagePlace, b: StagePlace): boolean {
  return sinkTargetOf(a) === sinkTargetOf(b);
}

function compared(change: PipelineChange): Compared {
  const { befores, after } = change, inlets = inletsOf(after);
  const olds = befores.map((before) => before ? inletsOf(before) : []);
  const fresh = inlets.filter((it) => !olds.every((old) => includes(old, it)));
  const lost = olds.flat().filter((it) => !includes(inlets, it));
  const ids = new Set([...fresh, ...lost].map(({ toId }) => toId));
  const starts = after.stages.filter(({ id }) => ids.has(id))
    .map(({ index }) => index);
  const altered = new Set(reachable(nextStages(after), starts));
  return { ...change, fresh, altered };
}

function includes(inlets: readonly Inlet[], inlet: Inlet): boolean {
  return inlets.some(({ fromId, toId, brings }) =>
    fromId === inlet.fromId && toId === inlet.toId &&
    isDeepStrictEqual(brings, inlet.brings)
  );
}
