// Pure: no I/O, no clock, no randomness.
/** Says in the status of a pipeline which routers do not run its stages. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  ExcludedRouter,
  PipelineStatus,
  StageStatus,
} from "../../../../proto/messages/router.ts";
import type { RouterNode } from "../../../../proto/messages/state.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import { exclusionsOf } from "../../../core/cluster/state/exclusions.ts";
import { routersText } from "../../../pipelines/plan/placement.ts";

type Nodes = readonly Readonly<RouterNode>[];

/** The statuses of the stages on this router, with the troubles that all routers have reported. */
export function withExclusions(
  own: Readonly<Record<string, MessageInit<StageStatus>>>,
  nodes: Nodes,
  pipelineId: string,
): MessageInit<Pick<PipelineStatus, "stageStatuses" | "excludedRouters">> {
  const statuses = new Map(Object.entries(own));
  for (const [stageId, text] of placementTroubles(nodes, pipelineId)) {
    const status = statuses.get(stageId);
    const trouble = status?.trouble ? `${status.trouble}; ${text}` : text;
    statuses.set(stageId, { ...status, trouble });
  }
  return {
    stageStatuses: Object.fromEntries(statuses),
    excludedRouters: excludedRouters(nodes, pipelineId),
  };
}

/** True if each other live router has reported that it lacks something for a stage. */
export function lackedByOthers(
  nodes: Nodes,
  nodeId: number,
  { pipelineId, stageId }: StageName,
): boolean {
  return nodes.every((node) =>
    node.expired || node.nodeId === nodeId ||
    exclusionsOf(node, pipelineId)?.stages
      .some((each) => each.stageId === stageId && each.isLack)
  );
}

/** True if another live router has not excluded a stage. */
export function runByOthers(
  nodes: Nodes,
  nodeId: number,
  { pipelineId, stageId }: StageName,
): boolean {
  return nodes.some((node) =>
    !node.expired && node.nodeId !== nodeId &&
    !exclusionsOf(node, pipelineId)?.stages
      .some((each) => each.stageId === stageId)
  );
}

function excludedRouters(nodes: Nodes, pipelineId: string): ExcludedRouter[] {
  return nodes.filter(({ expired }) => !expired).flatMap((node) =>
    exclusionsOf(node, pipelineId)?.stages.map((stage) => ({
      ...stage,
      nodeId: BigInt(node.nodeId),
    })) ?? []
  );
}

/** By stage id. A stage that belongs on other routers is in trouble only if no live router runs it. */
export function placementTroubles(
  nodes: Nodes,
  pipelineId: string,
): ReadonlyMap<string, string> {
  const live = nodes.filter(({ expired }) => !expired).length;
  const stages = Map.groupBy(
    excludedRouters(nodes, pipelineId),
    (each) => each.stageId,
  );
  return new Map([...stages].flatMap(([stageId, excluded]) => {
    const lacks = Map.groupBy(
      excluded.filter(({ isLack }) => isLack),
      (each) => each.reason,
    );
    const texts = Array.from(
      lacks,
      ([reason, routers]) =>
        `${
          routersText(routers.map(({ nodeId }) => Number(nodeId)))
        } cannot run it: ${reason}`,
    );
    if (texts.length === 0 && excluded.length === live) {
      texts.push(`no live router runs it: ${excluded[0]!.reason}`);
    }
    return texts.length > 0 ? [[stageId, texts.join("; ")] as const] : [];
  }));
}
