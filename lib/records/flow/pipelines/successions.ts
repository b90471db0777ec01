/**
 * Knows which other pipelines get the records that start again after an edit. These are the heirs of a version.
 *
 *   before       shop: orders -> bill, orders -> index      order 7 is billed, and waits for index
 *   one command  shop: orders -> bill                       rerouted
 *                search: orders -> index                    new
 *
 * Order 7 starts again in shop, which no longer leads to index. So it also enters search. If a second command moves
 * index on before that restart, the pipelines of that command become heirs too.
 */
import { reachable } from "../../pipeline/graph.ts";
import { targetsOf } from "../../pipeline/route.ts";
import { reroutedIds, targetName } from "../../pipeline/route_changes.ts";
import type { CompiledPipeline } from "../../pipeline/types.ts";
import type { PipelineRun } from "./pipeline_run.ts";

/** A pipeline before a command. */
export interface FormerPipeline {
  /** Its newest version. Undefined for a new pipeline. */
  readonly run: PipelineRun | undefined;
  readonly wasReading: boolean;
}

interface Changed extends FormerPipeline {
  readonly id: string;
  /** Undefined if the command has stopped it. */
  readonly after: CompiledPipeline | undefined;
}

export interface Succession {
  readonly heirIds: ReadonlySet<string>;
  /** The targets that may have got a record from the former versions of the heirs. */
  readonly served: ReadonlySet<string>;
}

export class Successions {
  readonly #byRun: WeakMap<PipelineRun, Succession> = new WeakMap();
  /** The pipelines that the present command has changed, by id. */
  readonly #changed: Map<string, FormerPipeline> = new Map();

  of(run: PipelineRun): Succession | undefined {
    return this.#byRun.get(run);
  }

  /** Notes that the present command changes a pipeline. */
  note(pipelineId: string, former: FormerPipeline): void {
    if (!this.#changed.has(pipelineId)) this.#changed.set(pipelineId, former);
  }

  /** Ends the command, and returns the ids of its pipelines. `readerOf` gives the version that takes records now. */
  conclude(
    replaced: () => readonly PipelineRun[],
    readerOf: (pipelineId: string) => PipelineRun | undefined,
  ): readonly string[] {
    const changed = [...this.#changed].map(([id, former]) => ({
      id,
      ...former,
      after: readerOf(id)?.pipeline,
    }));
    this.#changed.clear();
    const runs = changed.length > 1 ? replaced() : [];
    if (runs.length > 0) this.#nameHeirs(runs, changed);
    return changed.map(({ id }) => id);
  }

  #nameHeirs(runs: readonly PipelineRun[], changed: readonly Changed[]): void {
    const rerouted = reroutedIds(
      changed.flatMap(({ run, after }) =>
        after ? { before: run?.pipeline, after } : []
      ),
    );
    // A stopped pipeline inherits nothing, but the pipelines that start in its place do.
    const movers = changed.filter(({ id, wasReading, after }) =>
      rerouted.has(id) || !wasReading || !after
    );
    const own: Succession = {
      heirIds: new Set(movers.map(({ id }) => id)),
      served: new Set(movers.flatMap(({ run }) => run ? servedBy(run) : [])),
    };
    for (const run of runs) {
      const earlier = this.#byRun.get(run);
      const isAffected = rerouted.has(run.pipeline.id) ||
        earlier?.heirIds.isDisjointFrom(own.heirIds) === false;
      if (!isAffected) continue;
      this.#byRun.set(run, earlier ? joined(earlier, own) : own);
    }
  }
}

/** The targets at and behind these stages. */
export function targetsAhead(
  { stages }: CompiledPipeline,
  starts: readonly number[],
): ReadonlySet<string> {
  const next = stages.map(({ routes }) => targetsOf(routes));
  const ahead = [...reachable(next, starts)];
  return new Set(ahead.map((index) => targetName(stages[index]!)));
}

/** Nothing has passed a stage that waits for its service. */
function servedBy({ pipeline, stages }: PipelineRun): string[] {
  const waiting = stages.filter(({ trouble }) => trouble !== undefined)
    .map(({ settings }) => settings.index);
  const unserved = targetsAhead(pipeline, waiting);
  return pipeline.stages.map(targetName).filter((it) => !unserved.has(it));
}

function joined(a: Succession, b: Succession): Succession {
  return {
    heirIds: a.heirIds.union(b.heirIds),
    served: a.served.union(b.served),
  };
}
