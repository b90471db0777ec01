/** Tells a sidecar which pipelines take a source, and whether they lie wholly in pods. */
import { StageType } from "../../proto/messages/router.ts";
import type {
  PushInit,
  SidecarDataPlaneMethods,
  SourceNeeds,
} from "../../proto/messages/sidecar.ts";
import type { Pipeline } from "../../proto/messages/state.ts";
import { sidecarDataService } from "../../proto/services.ts";
import { requiredString } from "../base/options.ts";
import type { ReplicatedState } from "../metadata/consensus/replicated_state.ts";
import {
  outlineOf,
  type StageOutline,
} from "../metadata/state/pipeline_outline.ts";
import type { State } from "../metadata/state/state.ts";
import type { ServiceHost } from "../net/rpc/handler.ts";
import { hasRouterWork } from "../plan/pod_share.ts";
import { configOf } from "../plan/stored_plan.ts";

type NeedsState = Pick<
  State,
  "assignments" | "pipelines" | "select" | "services" | "sourceIdsOf"
>;

/** The method of SidecarDataPlane that only routers serve. */
export function addSourceNeeds(
  server: ServiceHost,
  replicated: ReplicatedState,
): void {
  const { name, methods: { getSourceNeeds } } = sidecarDataService;
  server.add<Pick<SidecarDataPlaneMethods, "getSourceNeeds">>({
    name,
    methods: { getSourceNeeds },
  }, {
    getSourceNeeds: async ({ sources }, { signal }) => {
      for (const { sourceId } of sources) {
        requiredString("sources.source_id", sourceId);
      }
      const state = await replicated.upToDate(signal);
      return { needs: sources.map((source) => sourceNeeds(state, source)) };
    },
  });
}

function sourceNeeds(
  state: NeedsState,
  { sourceId, pipelineId }: PushInit,
): SourceNeeds {
  const pipelines = pipelinesTaking(state, sourceId)
    .filter((each) => pipelineId === "" || each.pipelineId === pipelineId);
  return {
    pipelineIds: pipelines.map((each) => each.pipelineId),
    needsRouter: pipelines.some((each) =>
      hasRouterWork(configOf(each)) ||
      outlineOf(each).stages.some((stage) =>
        needsRegistered(state, each.pipelineId, stage)
      )
    ),
  };
}

function pipelinesTaking(
  state: NeedsState,
  sourceId: string,
): readonly Readonly<Pipeline>[] {
  const byName = state.pipelines.using(sourceId).filter((pipeline) =>
    outlineOf(pipeline).stages.some(({ stageType, service }) =>
      stageType === StageType.Source && service === sourceId
    )
  );
  if (state.services.get(sourceId) === undefined) return byName;
  return state.pipelines.list().filter((pipeline) =>
    byName.includes(pipeline) ||
    pipeline.enabled && state.sourceIdsOf(pipeline).includes(sourceId)
  );
}

/** True if a registered service can run the stage, unless a pod has one that certainly can too. */
function needsRegistered(
  state: NeedsState,
  pipelineId: string,
  { id, stageType, service: name, groupId, labels }: StageOutline,
): boolean {
  const isPulled = labels["conveyor/delivery"] === "pull";
  if (stageType === StageType.Source || isPulled) return false;
  const wanted = Object.entries(labels)
    .filter(([label]) => !label.startsWith("conveyor/"));
  const isRegistered = state.select({ name, groupId, includeUnhealthy: true })
    .some(({ metadata }) =>
      wanted.every(([label, value]) => metadata.labels[label] === value)
    );
  if (!isRegistered) return false;
  if (wanted.length > 0 || groupId !== "") return true;
  const [held] = state.assignments.ofPipeline(pipelineId);
  const place = held?.assignment.stages.find(({ stageId }) => stageId === id);
  return !place?.localEndpoint && !place?.remoteSidecar;
}
