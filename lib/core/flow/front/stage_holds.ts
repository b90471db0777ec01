/** Keeps stages from beginning new batches, so that a run or a sidecar can end without cutting a call. */
import type { Pipelines } from "../pipelines/pipelines.ts";

export class StageHolds {
  readonly #pipelines: Pick<Pipelines, "get" | "stages">;
  readonly #flushAcks: () => void;

  constructor(
    pipelines: Pick<Pipelines, "get" | "stages">,
    flushAcks: () => void,
  ) {
    this.#pipelines = pipelines;
    this.#flushAcks = flushAcks;
  }

  /** These stages begin no new batch, and all others go on. */
  holdStages(pipelineId: string, stageIds: ReadonlySet<string>): void {
    for (const stage of this.#pipelines.get(pipelineId)?.stages ?? []) {
      const wasHeld = stage.isHeld;
      stage.isHeld = stageIds.has(stage.settings.id);
      if (wasHeld && !stage.isHeld) stage.wake();
    }
    this.#flushAcks();
  }

  /** A stage begins no new batch if a record has been in its queue for so long. The stages behind it still take its results. */
  holdBacklogs(ageMs: number): void {
    for (const stage of this.#pipelines.stages) {
      stage.isHeld ||= stage.queuedMs >= ageMs;
    }
  }

  /** True while a stage that works has a call in flight. */
  get hasCalls(): boolean {
    return this.#pipelines.stages.some(({ busy, trouble }) => busy && !trouble);
  }

  /** True if no call is in flight, and only held stages have records. */
  isAtRest(pipelineId: string): boolean {
    const stages = this.#pipelines.get(pipelineId)?.stages ?? [];
    return stages.every(({ busy, isHeld, buffered }) =>
      !busy && (isHeld || buffered === 0)
    );
  }
}
