/**
 * The status of a sidecar's pipelines, for operators, the log and the sources of the pod. It adds
 * what the flow does not know: stages whose service is in no pod.
 */
import type { Failure } from "../records/flow/failure.ts";
import { quote } from "../base/errors.ts";
import type { Flow } from "../records/flow/front/flow.ts";
import type { FailedCondition } from "../records/flow/flow_context.ts";
import type { PipelineReport } from "../records/flow/front/flow_report.ts";
import { activitiesOf, textOf } from "../router/handlers/stage_status.ts";
import { troubleLogMs } from "../router/limits.ts";
import type { Scheduler } from "../base/scheduler.ts";
import type {
  PushInit,
  StageActivities,
} from "../../proto/messages/sidecar.ts";
import type { AssignedPipelines } from "./assigned_pipelines.ts";
import type { RoutingTable } from "./routing_table.ts";

export interface PodActivityParts {
  readonly flow: Pick<
    Flow,
    "failedConditions" | "presentPipelineIds" | "report" | "troubledIds"
  >;
  readonly assigned: Pick<AssignedPipelines, "pipelinesOf">;
  readonly table: Pick<RoutingTable, "unplaced">;
  readonly scheduler: Scheduler;
}

export class PodActivity {
  readonly #parts: PodActivityParts;

  constructor(parts: PodActivityParts) {
    this.#parts = parts;
  }

  /** Ids of pipelines with a waiting stage. */
  get troubledIds(): readonly string[] {
    return this.#parts.flow.troubledIds;
  }

  /** Same as for the flow. */
  get failedConditions(): FailedCondition[] {
    return this.#parts.flow.failedConditions;
  }

  /** Like `Flow.report`, with the services that no pod has. */
  report(pipelineId: string): PipelineReport | undefined {
    const { flow, table } = this.#parts;
    const report = flow.report(pipelineId);
    const unplaced = table.unplaced(pipelineId);
    if (report === undefined || unplaced.size === 0) return report;
    const stages = new Map(report.stages);
    for (const [stageId, message] of unplaced) {
      const stage = stages.get(stageId);
      const trouble: Failure = { code: "UNAVAILABLE", message };
      if (stage) stages.set(stageId, { ...stage, trouble });
    }
    return { ...report, stages };
  }

  /** All pipelines that have had records or have a problem. */
  pipelines(): Record<string, StageActivities> {
    return activitiesOf(
      this.#parts.flow.presentPipelineIds,
      (id) => this.report(id),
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
      for (const [stageId, stage] of this.report(id)?.stages ?? []) {
        if (stage.trouble === undefined || stage.buffered === 0) continue;
        return `records wait at stage ${quote(stageId)} of pipeline ${
          quote(id)
        }: ${textOf(stage.trouble)}`;
      }
    }
    return "";
  }
}
