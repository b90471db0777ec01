/** Passes changes of pipelines and services from the supervisor to the parts of a router. */
import type { Flow } from "../core/flow/front/flow.ts";
import type { AddressedSources } from "./hosting/addresses/addressed_sources.ts";
import type { DedupeFiles } from "./hosting/stages/dedupe_files.ts";
import type { HostedStages } from "./hosting/stages/hosted_stages.ts";
import type { StagePlaces } from "./hosting/placement/stage_places.ts";
import type { PipelinesPort } from "./pipeline_supervisor.ts";
import type { PulledStages } from "../core/pull/pulled_stages.ts";
import type { PullSupervisor } from "../core/pull/pull_supervisor.ts";
import type { StateDirectory } from "./service_directory.ts";
import type { State } from "../core/cluster/state/state.ts";
import { clusterKinds } from "../core/net/access/checkpoint_kinds.ts";
import { noteReportArrival } from "./hosting/stages/copy_reports.ts";
import { rewoundSource } from "./hosting/stages/rewind_requests.ts";

/** The parts to notify. Each comes before the parts that depend on it. */
export interface PipelineParts {
  readonly state: State;
  readonly directory: StateDirectory;
  readonly outlets: PulledStages;
  /** Absent for a router without ports. */
  readonly places: StagePlaces | undefined;
  readonly hosted: HostedStages;
  readonly addressed: AddressedSources;
  readonly keys: DedupeFiles;
  readonly flow: Flow;
  readonly pulls: PullSupervisor;
}

/** Combines the parts into one. */
export function pipelinesPort(
  { directory, outlets, places, hosted, addressed, keys, flow, pulls, state }:
    PipelineParts,
): PipelinesPort {
  let { restoredAt } = state;
  const positionsChanged = (): void => {
    if (state.restoredAt !== restoredAt) pulls.restored();
    restoredAt = state.restoredAt;
    for (const source of hosted.sources()) source.forgetRetries();
    keys.followEras();
    flow.positionsChanged();
  };
  return {
    setPipeline: (pipeline) => {
      for (const id of hosted.outdatedBy(pipeline)) pulls.restart(id);
      outlets.set(pipeline);
      places?.set(pipeline);
      hosted.set(pipeline);
      addressed.set(pipeline);
      flow.setPipeline(pipeline);
      for (const { selector } of pipeline.sources) {
        pulls.changed(selector.serviceName);
      }
    },
    removePipeline: (pipelineId) => {
      outlets.remove(pipelineId);
      places?.remove(pipelineId);
      hosted.pause(pipelineId);
      addressed.remove(pipelineId);
      return flow.removePipeline(pipelineId);
    },
    holdSources: () => flow.holdSources(),
    giveUpPipeline: (pipelineId) => {
      hosted.remove(pipelineId);
      flow.giveUpPipeline(pipelineId);
      flow.forgetCounters(pipelineId);
      flow.forgetRetries(pipelineId);
    },
    servicesChanged: (names) => {
      directory.changed(names);
      flow.servicesChanged(names);
      pulls.servicesChanged();
    },
    positionChanged: (...partition) => flow.positionChanged(...partition),
    positionsChanged,
    skipRefused: (...partition) => flow.skipRefused(...partition),
    checkpointSaved: (serviceId) => {
      // A router that catches up by a snapshot can learn of a restore only from its checkpoint.
      if (state.restoredAt !== restoredAt) positionsChanged();
      if (serviceId.startsWith(clusterKinds.eras.prefix)) keys.followEras();
      noteReportArrival(state, serviceId);
      pulls.checkpointSaved(serviceId);
      const sourceId = rewoundSource(serviceId);
      if (sourceId !== undefined) pulls.rewind(sourceId);
    },
    sourceReset: (sourceId) => pulls.reset(sourceId),
    pullsChanged: () => {
      // This call follows each change of a pipeline.
      keys.prune();
      places?.changed();
      pulls.changed();
    },
  };
}
