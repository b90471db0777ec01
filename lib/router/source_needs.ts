/** Tells a sidecar which pipelines take a source, and whether they lie wholly in pods. */
import { ServiceType } from "../../proto/messages/common.ts";
import { StageType } from "../../proto/messages/router.ts";
import type {
  PushInit,
  SidecarDataPlaneMethods,
  SourceNeeds,
} from "../../proto/messages/sidecar.ts";
import type { Pipeline } from "../../proto/messages/state.ts";
import { sidecarDataService } from "../../proto/services.ts";
import { requiredString } from "../base/options.ts";
import type { ReplicatedState } from "../core/cluster/consensus/replicated_state.ts";
import {
  isSelected,
  type Listing,
  ofType,
  podListing,
  routerListings,
} from "../core/cluster/state/listings.ts";
import {
  outlineOf,
  type StageOutline,
} from "../core/cluster/state/pipeline_outline.ts";
import {
  podReplicas,
  type PodState,
} from "../core/cluster/state/pod_replicas.ts";
import type { State } from "../core/cluster/state/state.ts";
import type { Reach } from "../core/net/access/reach.ts";
import type { ServiceHost } from "../core/net/rpc/handler.ts";
import { hasRouterWork } from "../pipelines/plan/pod_stages.ts";
import { configOf } from "../pipelines/plan/stored_plan.ts";
import { mayCall } from "./replicas/pod_directory.ts";

type NeedsState = PodState & Pick<State, "pipelines" | "sourceIdsOf">;

const serviceTypes: { readonly [type in StageType]?: ServiceType } = {
  [StageType.Transform]: ServiceType.Transform,
  [StageType.Lookup]: ServiceType.Lookup,
  [StageType.Sink]: ServiceType.Sink,
};

/** No sidecar has a pipeline with an empty id, so the source goes to a router. */
const outOfReach: SourceNeeds = { pipelineIds: [""], needsRouter: true };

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
    getSourceNeeds: async ({ sources }, { signal, reach }) => {
      for (const { sourceId } of sources) {
        requiredString("sources.source_id", sourceId);
      }
      const state = await replicated.upToDate(signal);
      return { needs: sources.map((it) => sourceNeeds(state, it, reach)) };
    },
  });
}

function sourceNeeds(
  state: NeedsState,
  { sourceId, pipelineId }: PushInit,
  reach: Reach | undefined,
): SourceNeeds {
  if (reach?.has(sourceId) === false) return outOfReach;
  const pipelines = pipelinesTaking(state, sourceId)
    .filter((each) => pipelineId === "" || each.pipelineId === pipelineId);
  if (
    pipelines.some((it) =>
      reach?.has(it.pipelineId, "storedPipeline") === false
    )
  ) {
    return outOfReach;
  }
  return {
    pipelineIds: pipelines.map((each) => each.pipelineId),
    needsRouter: pipelines.some((each) =>
      hasRouterWork(configOf(each)) ||
      outlineOf(each).stages.some((stage) => needsRouter(state, stage, reach))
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

/** True if a router can call a service for the stage, and the sidecar can call none that works. */
function needsRouter(
  state: PodState,
  { stageType, service: serviceName, groupId, labels }: StageOutline,
  reach: Reach | undefined,
): boolean {
  const type = serviceTypes[stageType];
  if (!type || labels["conveyor/delivery"] === "pull") return false;
  const selector = { serviceName, groupId, labels: Object.entries(labels) };
  const selected = (listings: readonly Listing[]): Listing[] =>
    ofType(listings.filter((each) => isSelected(selector, each)), type);
  const { callable = [], others = [] } = Object.groupBy(
    podReplicas(state, serviceName),
    (each) => mayCall(each, reach) ? "callable" : "others",
  );
  const inPods = selected(callable.map((each) => podListing(each)));
  if (inPods.some((each) => each.isHealthy && !each.isDraining)) return false;
  return selected(others.map((each) => podListing(each))).length > 0 ||
    selected(routerListings(state, serviceName)).some(({ pod }) => !pod);
}
