/** Connects the finders of sources that stand still without an error to the parts of a router. */
import { systemClock as clock } from "../../base/clock.ts";
import type { HostedStages } from "../hosting/stages/hosted_stages.ts";
import type { ConnectorHost } from "../hosting/stages/remote_driver.ts";
import type { SourceLags } from "../hosting/stages/source_lags.ts";
import { VersionNotes } from "../hosting/stages/version_notes.ts";
import type { Finder } from "../../core/monitoring/problems/finding.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import type { PullSupervisor } from "../../core/pull/pull_supervisor.ts";
import type { StartedNode } from "../start/start_node.ts";
import { missingSourceFinder } from "./missing_sources.ts";
import { stalledRunFinder } from "./stalled_runs.ts";
import { waitingSources } from "./waiting_sources.ts";
import { shownIds } from "../../pipelines/plan/shown_ids.ts";

export interface StandstillParts {
  readonly node: StartedNode;
  readonly host: Pick<ConnectorHost, "memoryOf">;
  readonly hosted: Pick<HostedStages, "sources">;
  readonly pulls: Pick<PullSupervisor, "partitionsOf" | "heldSourceIds">;
  readonly lags: Pick<SourceLags, "hasEnded">;
  readonly flow: Pick<
    Flow,
    "inFlightOf" | "pushedMs" | "entriesOfSource" | "report"
  >;
}

export function standstillFinders(
  { node, host, hosted, pulls, lags, flow }: StandstillParts,
): Finder[] {
  const { state, metadata } = node.replicated;
  return [
    missingSourceFinder({
      state,
      clock,
      notes: new VersionNotes("pulled", state, host.memoryOf),
      isLeader: () => metadata.role.lead === node.nodeId,
      pushedMs: ({ pipelineId, stageId }) => flow.pushedMs(pipelineId, stageId),
      appliedIndex: () => metadata.appliedIndex,
    }),
    stalledRunFinder({
      state,
      clock,
      sources: () => hosted.sources(),
      isAwaited: (source) =>
        pulls.partitionsOf(source).length > 0 &&
        !lags.hasEnded(source.sourceId) &&
        flow.inFlightOf(source.sourceId) === 0,
    }),
    () =>
      waitingSources(
        pulls.heldSourceIds(),
        flow,
        (pipelineId, id) => shownIds(state.pipelines, pipelineId).stage(id),
      ),
  ];
}
