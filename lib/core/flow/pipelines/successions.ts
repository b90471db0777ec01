/**
 * Knows the heirs of a replaced version: the other readers of its sources that the same command has changed.
 *
 *   before       shop: orders -> bill, orders -> index      order 7 is billed, and waits for index
 *   one command  shop: orders -> bill
 *                search: orders -> index
 *
 * Order 7 starts again, and shop no longer leads to index. So it also enters search. If a second command moves
 * index on before that restart, the pipelines of that command become heirs too.
 */
import type { CompiledPipeline } from "../../topology/types.ts";
import type { PipelineRun } from "./pipeline_run.ts";

/** By pipeline id: its version before a command. Undefined if it did not run. */
export type Befores = ReadonlyMap<string, CompiledPipeline | undefined>;

export class Successions {
  /** The replaced versions that have heirs. */
  readonly #heirs: Map<PipelineRun, Befores> = new Map();
  /** The pipelines that the present command has changed. */
  #changed: Map<string, CompiledPipeline | undefined> = new Map();
  readonly #ended: () => void;

  /** `ended` is called when a version with heirs has no records left. */
  constructor(ended: () => void) {
    this.#ended = ended;
  }

  get all(): ReadonlyMap<PipelineRun, Befores> {
    return this.#heirs;
  }

  /** Notes that the present command changes a pipeline. */
  note(pipelineId: string, before: CompiledPipeline | undefined): void {
    if (!this.#changed.has(pipelineId)) this.#changed.set(pipelineId, before);
  }

  /** Ends the command, and returns the ids of its pipelines. `readers` has the readers beside each replaced version. */
  conclude(
    readers: () => ReadonlyMap<PipelineRun, readonly string[]>,
  ): readonly string[] {
    const changed = this.#changed;
    this.#changed = new Map();
    for (const [run, readerIds] of changed.size > 1 ? readers() : []) {
      const { id } = run.pipeline, earlier = this.#heirs.get(run);
      const isAffected = [id, ...earlier?.keys() ?? []]
        .some((it) => changed.has(it));
      const heirIds = readerIds.filter((it) => it !== id && changed.has(it));
      if (!isAffected || heirIds.length === 0) continue;
      const befores = heirIds.map((it) => [it, changed.get(it)] as const);
      this.#heirs.set(run, new Map([...befores, ...earlier ?? []]));
      if (earlier === undefined) run.onEmpty(() => this.#forget(run));
    }
    return [...changed.keys()];
  }

  #forget(run: PipelineRun): void {
    this.#heirs.delete(run);
    this.#ended();
  }
}
