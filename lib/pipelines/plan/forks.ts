/**
 * Tells whether one record can take two paths of a pipeline. It compiles no condition.
 *
 *   in -> a -> out, in -> b -> out        it can, also with conditions on these edges
 *   one rule for a, and another for b     it cannot, because only the first matching rule counts
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { reachable, reversed } from "../../core/topology/graph.ts";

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

  constructor(config: PipelineConfig) {
    this.#exits = exitsOf(config);
    this.next = this.#exits.map(({ next }) => next);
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

function exitsOf({ stages, edges }: PipelineConfig): readonly Exits[] {
  const indexes = new Map(stages.map(({ id }, at) => [id, at]));
  const indexOf = (id: string) => indexes.get(id) ?? [];
  const edgesFrom = Map.groupBy(edges, ({ fromStage }) => fromStage);
  return stages.map(({ id, routingRules }) => {
    const forks = routingRules.length > 0
      ? routingRules.map(({ targetStages }) => targetStages.flatMap(indexOf))
      : [(edgesFrom.get(id) ?? []).flatMap(({ toStage }) => indexOf(toStage))];
    return { next: [...new Set(forks.flat())], forks };
  });
}
