/** The status of a sidecar's pipelines, for operators and the sources of the pod. */
import { quote } from "../base/errors.ts";
import type { Flow } from "../records/flow/front/flow.ts";
import { activitiesOf, textOf } from "../router/handlers/stage_status.ts";
import { troubleLogMs } from "../router/limits.ts";
import type { Scheduler } from "../base/scheduler.ts";
import type {
  PushInit,
  StageActivities,
} from "../../proto/messages/sidecar.ts";
import type { AssignedPipelines } from "./assigned_pipelines.ts";

export interface PodActivityParts {
  readonly flow: Pick<Flow, "presentPipelineIds" | "report">;
  readonly assigned: Pick<AssignedPipelines, "pipelinesOf">;
  readonly scheduler: Scheduler;
}

export class PodActivity {
  readonly #parts: PodActivityParts;

  constructor(parts: PodActivityParts) {
    this.#parts = parts;
  }

  /** All pipelines that have had records or have a problem. */
  pipelines(): Record<string, StageActivities> {
    return activitiesOf(
      this.#parts.flow.presentPipelineIds,
      (id) => this.#parts.flow.report(id),
    );
  }

  /**
   * Reports every few seconds why records of a source wait, until stopped. An empty reason means
   * that they no longer wait.
   */
  watchSource(
    { sourceId, pipelineId }: PushInit,
    say: (reason: string) => void,
  ): () => void {
    let stop = (): void => {};
    const look = (): void => {
      say(this.#waitingReason(sourceId, pipelineId));
      stop = this.#parts.scheduler.after(troubleLogMs, look);
    };
    look();
    return () => stop();
  }

  /**
   * Why records of a source wait; empty if they do not. An empty `pipelineId` means any pipeline.
   */
  #waitingReason(sourceId: string, pipelineId: string): string {
    for (const id of this.#parts.assigned.pipelinesOf(sourceId)) {
      if (pipelineId !== "" && pipelineId !== id) continue;
      for (
        const [stageId, stage] of this.#parts.flow.report(id)?.stages ?? []
      ) {
        if (stage.trouble === undefined || stage.buffered === 0) continue;
        return `records wait at stage ${quote(stageId)} of pipeline ${
          quote(id)
        }: ${textOf(stage.trouble)}`;
      }
    }
    return "";
  }
}
