// Pure: no I/O, no clock, no randomness.
/**
 * A record counts as a retry only within one scope of its source. A scope ends when an operator may want the same
 * records again: at a reset, at a restore, and when a new pipeline takes the source. A settled record also needs the
 * same **work**, which ends at an edit of a stage or an edge, and when dead letters are discarded.
 *
 *   pipeline "mail" takes order 17, and its caller leaves   scope 1
 *   "mail" is paused and resumed, and order 17 comes        scope 1, so it is a retry
 *   "mail" gets another sink, and order 17 comes            it joins the first if that is in flight, or is delivered
 *   "mail" is deleted and applied, and order 17 comes       scope 2, so it is delivered
 */
import { isDeepStrictEqual } from "node:util";
import type { CompiledPipeline } from "../../topology/types.ts";
import type { SourceEntry } from "../pipelines/pipelines.ts";

/** No id is used twice, because a source that was removed to make room has missed its resets. */
let lastId = 0;

export interface Scope {
  readonly id: number;
  /** The id of the present work. */
  work: number;
}

export class RetryScope {
  #scope: Scope = newScope();
  /** The pipelines that have had records of the source, unless they were deleted since. */
  #pipelineIds: readonly string[] = [];

  /** The scope of records that enter at these stages. */
  of(entries: readonly SourceEntry[]): Readonly<Scope> {
    for (const { run: { pipeline: { id } } } of entries) {
      if (this.#pipelineIds.includes(id)) continue;
      this.#pipelineIds = [...this.#pipelineIds, id];
      this.end();
    }
    return this.#scope;
  }

  end(): void {
    this.#scope = newScope();
  }

  /** An empty id stands for all pipelines. */
  endWork(pipelineId: string): void {
    if (pipelineId !== "" && !this.#pipelineIds.includes(pipelineId)) return;
    this.#scope.work = ++lastId;
  }

  pipelineDeleted(pipelineId: string): void {
    this.#pipelineIds = this.#pipelineIds.filter((id) => id !== pipelineId);
  }
}

/** True if the same record can have another result in the later version. */
export function changesWork(
  before: CompiledPipeline["config"],
  after: CompiledPipeline["config"],
): boolean {
  return !isDeepStrictEqual(
    [before.stages, before.edges],
    [after.stages, after.edges],
  );
}

function newScope(): Scope {
  const id = ++lastId;
  return { id, work: id };
}
