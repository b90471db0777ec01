// Pure: no I/O, no clock, no randomness.
/**
 * A record counts as a retry only within one scope of its source. A scope ends when an operator may want the same
 * records again: at a reset, at a restore, and when a new pipeline takes the source.
 *
 *   pipeline "mail" takes order 17, and its caller leaves   scope 1
 *   "mail" is paused and resumed, and order 17 comes        scope 1, so it is a retry
 *   "mail" is deleted and applied, and order 17 comes       scope 2, so it is delivered
 */
import type { SourceEntry } from "../pipelines/pipelines.ts";

/** No id is used twice, because a source that was removed to make room has missed its resets. */
let lastId = 0;

export class RetryScope {
  #id = ++lastId;
  /** The pipelines that have had records of the source, unless they were deleted since. */
  #pipelineIds: readonly string[] = [];

  /** The scope of records that enter at these stages. */
  idFor(entries: readonly SourceEntry[]): number {
    for (const { run: { pipeline: { id } } } of entries) {
      if (this.#pipelineIds.includes(id)) continue;
      this.#pipelineIds = [...this.#pipelineIds, id];
      this.end();
    }
    return this.#id;
  }

  end(): void {
    this.#id = ++lastId;
  }

  pipelineDeleted(pipelineId: string): void {
    if (!this.#pipelineIds.includes(pipelineId)) return;
    this.#pipelineIds = this.#pipelineIds.filter((id) => id !== pipelineId);
  }
}
