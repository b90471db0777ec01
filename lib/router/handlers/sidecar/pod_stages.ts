// Pure
/**
 * The part of its assignments that a sidecar gets. Placement knows nothing of tokens, because all versions must place
 * alike. So a pipeline that is out of a sidecar's reach is left out here, and the routers run it.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import type {
  PipelineAssignment,
  RouterSources,
} from "../../../../proto/messages/sidecar.ts";
import type { HeldAssignment } from "../../../core/cluster/state/assignments.ts";
import type { Reach } from "../../../core/net/access/reach.ts";

export interface PodStages {
  readonly held: readonly HeldAssignment[];
  /** Absent if no pipeline that is left out reads a source of the pod. */
  readonly routerSources?: RouterSources;
}

export function podStagesOf(
  placed: readonly HeldAssignment[],
  reach: Reach | undefined,
): PodStages {
  if (reach === undefined) return { held: placed };
  const { held = [], leftOut = [] } = Object.groupBy(
    placed,
    ({ assignment }) =>
      reach.has(assignment.pipelineId, "storedPipeline") ? "held" : "leftOut",
  );
  const names = leftOut.flatMap(({ assignment }) => assignment.stages)
    .filter((it) => it.stageType === StageType.Source && it.localEndpoint)
    .map(({ serviceName }) => serviceName);
  const serviceNames = [...new Set(names)].sort();
  return { held, ...names.length > 0 && { routerSources: { serviceNames } } };
}

/** For a limited sidecar, which must not learn of sidecars out of its reach. */
export function withoutOtherSidecars(
  assignment: MessageInit<PipelineAssignment>,
): MessageInit<PipelineAssignment> {
  const stages = (assignment.stages ?? [])
    .map((stage) => ({ ...stage, remoteSidecar: undefined }));
  return { ...assignment, stages };
}
