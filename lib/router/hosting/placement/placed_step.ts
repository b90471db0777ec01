/** Runs a step of an operator's command on a router that can run the stage, and if possible on this one. */
import { placementService } from "../../../../proto/services.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import type { DriverCalls } from "../worker/worker_calls.ts";
import { isNamedFor, placingOf } from "../../../pipelines/plan/placement.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { runStep } from "../stages/hosted_connector.ts";
import type { ConnectorHost, ConnectorStage } from "../stages/remote_driver.ts";
import { connectorStepMs } from "../limits.ts";
import { askMs } from "./limits.ts";
import { lackOf } from "./stage_needs.ts";

/** Their arguments and results are JSON. */
export const placedSteps = [
  "update",
  "kept",
  "holds",
  "hasData",
  "unread",
  "remove",
  "recopy",
  "findTime",
] as const;

/** The stage of the plan whose routers run a step. With `home`, the step needs their files. */
interface StepPlace {
  readonly stageId: string;
  readonly home?: readonly number[] | undefined;
}

export async function placedStep<Name extends typeof placedSteps[number]>(
  host: ConnectorHost,
  plan: Plan,
  stage: ConnectorStage,
  step: Name,
  argument?: Parameters<DriverCalls[Name]>[0],
  timeoutMs = connectorStepMs,
  { stageId, home }: StepPlace = stage,
): Promise<Awaited<ReturnType<DriverCalls[Name]>>> {
  const placing = placingOf(plan, stageId, host.peers?.history);
  const mayRun = (id: number) => home?.includes(id) ?? isNamedFor(placing, id);
  const others = host.peers?.live.filter(mayRun) ?? [];
  const isUnable = others.length > 0 &&
    (!mayRun(host.nodeId) || await lackOf(stage, host));
  for (const nodeId of isUnable ? others : []) {
    try {
      const { result } = await host.peers!.call(
        nodeId,
        placementService.methods.runStep,
        {
          connector: stage,
          step,
          argument: JSON.stringify(argument),
          timeoutMs,
        },
        { timeoutMs: timeoutMs + askMs },
      );
      return result === "" ? undefined! : JSON.parse(result);
    } catch (error) {
      // That router lacks something too.
      if (!hasCode(error, Code.Unimplemented)) throw error;
    }
  }
  if (home && !mayRun(host.nodeId)) {
    const reason = "No router with the files of the stage answers";
    throw new ConveyorError(Code.Unavailable, reason);
  }
  return await runStep(host, stage, step, argument, timeoutMs);
}
