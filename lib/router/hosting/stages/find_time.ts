/** Asks the connector of a source for its cursors at a time. */
import type { ResetSourceToTimeRequest } from "../../../../proto/messages/checkpoint.ts";
import { readTimestamp, writeTimestamp } from "../../../../proto/time_text.ts";
import { systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import {
  startMsOf,
  startTimeRule,
} from "../../../connectors/shared/source/start_time.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { hostedStages } from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { hostedPlans } from "../../../pipelines/plan/stored_plan.ts";
import { readerSuffix } from "../../../core/topology/buffer_stages.ts";
import { placedStep } from "../placement/placed_step.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";
import { cursorPartitions, storedCursor } from "./start_cursors.ts";
import { keepsSettled } from "../../../pipelines/plan/checks/rewind_checks.ts";

export interface FoundTime {
  /** By partition. */
  readonly cursors: ReadonlyMap<number, string>;
  /** What the connector says about this time. */
  readonly warning: string | undefined;
}

/** Throws unless the source is a connector that knows times. */
export async function findTime(
  host: ConnectorHost | undefined,
  state: State,
  { sourceId, partition, time }: ResetSourceToTimeRequest,
): Promise<FoundTime> {
  const ms = startMsOf(time);
  if (ms === undefined) throw invalidArgument("time", startTimeRule, time);
  const refusal = (code: Code, reason: string) =>
    new ConveyorError(
      code,
      `Cannot reset source ${quote(sourceId)} to a time: ${reason}`,
    );
  const source = connectorOf(state, sourceId);
  if (!source || !host) {
    throw refusal(
      state.offsets.list(sourceId).length > 0
        ? Code.FailedPrecondition
        : Code.NotFound,
      'only a connector knows times, and no pipeline reads from one with this id. Its id is "PIPELINE/STAGE"',
    );
  }
  const { plan, stage } = source;
  if (stage.stageId.endsWith(readerSuffix) && !keepsSettled(plan)) {
    throw refusal(
      Code.FailedPrecondition,
      'a buffer without "keep" deletes the records that were delivered. Reset the source before it',
    );
  }
  const stored = cursorPartitions(state, sourceId).map((
    partition,
  ) => [partition, storedCursor(state, sourceId, partition)?.cursor]);
  const found = await placedStep(host, plan, stage, "findTime", {
    time: writeTimestamp(readTimestamp(time)!),
    ms: Math.ceil(ms),
    stored: Object.fromEntries(stored),
  });
  if (!found) {
    throw refusal(
      Code.FailedPrecondition,
      `this ${
        quote(stage.name)
      } source cannot find its records by time. To read all again, use --to earliest`,
    );
  }
  const { length } = found.cursors;
  if (partition !== undefined && partition >= length) {
    const rule = `must be a partition of "${sourceId}", from 0 to ${
      length - 1
    }`;
    throw invalidArgument("partition", rule, partition);
  }
  const cursors = found.cursors.entries()
    .filter(([each]) => each === (partition ?? each));
  return { cursors: new Map(cursors), warning: found.warning };
}

/** The time at which a source without a cursor starts, if its options name one. */
export function sinceOf(state: State, sourceId: string): string | undefined {
  const source = connectorOf(state, sourceId);
  const stage = source?.plan.stages.find(({ id }) =>
    id === source.stage.stageId
  );
  return stage?.facts.input?.start?.since as string | undefined;
}

export function connectorOf(
  { pipelines }: State,
  sourceId: string,
): { plan: Plan; stage: ConnectorStage } | undefined {
  for (const plan of hostedPlans(pipelines.list())) {
    for (const stage of hostedStages(plan)) {
      if (stage.kind !== "connector" || stage.role !== "source") continue;
      if (hostedName(stage.pipelineId, stage.stageId) === sourceId) {
        return { plan, stage };
      }
    }
  }
}

export function futureWarning(time: string): string | undefined {
  if (startMsOf(time)! <= systemClock.nowMs()) return undefined;
  return `${time} is in the future. The source skips its unread records, and reads each new one without waiting for that time`;
}
