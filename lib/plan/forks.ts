/**
 * Tells whether one record can take two paths of a pipeline. It compiles no condition.
 *
 *   in -> a -> out, in -> b -> out        possible and certain
 *   the same, with a condition before b   only possible
 *   one rule for a, and another for b     neither, because only the first matching rule counts
 */
import {
  type Condition,
  LookupMissPolicy,
  type PipelineConfig,
  type Stage,
} from "../../proto/messages/router.ts";
import { reachable, reversed } from "../records/pipeline/graph.ts";

/** Indexes of stages. */
type Stages = readonly number[];

/** The ways out of one stage. */
interface Exits {
  readonly next: Stages;
  /** Each has stages that get a record together. */
  readonly forks: readonly Stages[];
}

export class Paths {
  readonly next: readonly Stages[];
  readonly #back: readonly Stages[];
  readonly #exits: readonly Exits[];

  constructor(exits: readonly Exits[]) {
    this.#exits = exits;
    this.next = exits.map(({ next }) => next);
    this.#back = reversed(this.next);
  }

  /** These stages, and all that lead to them. */
  leadingTo(stages: Stages): ReadonlySet<number> {
    return reachable(this.#back, stages);
  }

  forksAt(stages: Iterable<number>): readonly Stages[] {
    return [...stages].flatMap((at) => this.#exits[at]!.forks);
  }

  /** True if one branch of a fork leads to `sink`, and another to any of `rivals`. */
  meet(forks: readonly Stages[], sink: number, rivals: Stages): boolean {
    const toSink = this.leadingTo([sink]), toRival = this.leadingTo(rivals);
    return forks.some((branches) => {
      const others = branches.filter((at) => toRival.has(at));
      return branches.some((at) =>
        toSink.has(at) && others.some((other) => other !== at)
      );
    });
  }
}

/** The paths that a record may take, and those on which no setting can stop it. */
export function pathsOf(
  { stages, edges }: PipelineConfig,
): Readonly<Record<"possible" | "certain", Paths>> {
  const indexes = new Map(stages.map(({ id }, at) => [id, at]));
  const indexOf = (id: string) => indexes.get(id) ?? [];
  const edgesFrom = Map.groupBy(edges, ({ fromStage }) => fromStage);

  function exitsOf({ id, routingRules }: Stage, isCertain: boolean): Exits {
    if (routingRules.length === 0) {
      const next = (edgesFrom.get(id) ?? [])
        .filter((edge) => !isCertain || takesAll(edge))
        .flatMap(({ toStage }) => indexOf(toStage));
      return { next, forks: [next] };
    }
    const forks = routingRules.map((it) => it.targetStages.flatMap(indexOf));
    const getsAll = (at: number) =>
      routingRules.some(takesAll) && forks.every((fork) => fork.includes(at));
    const next = [...new Set(forks.flat())];
    return { next: isCertain ? next.filter(getsAll) : next, forks };
  }

  return {
    possible: new Paths(stages.map((stage) => exitsOf(stage, false))),
    certain: new Paths(stages.map((stage) => ({
      ...exitsOf(stage, true),
      ...dropsRecords(stage) && { next: [] },
    }))),
  };
}

function takesAll({ condition }: { condition?: Condition | undefined }) {
  return condition === undefined || condition.always !== undefined;
}

function dropsRecords({ dedupe, lookup }: Stage): boolean {
  return dedupe !== undefined || lookup?.onMiss === LookupMissPolicy.Drop;
}
