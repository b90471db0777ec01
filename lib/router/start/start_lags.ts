/** Starts measuring the lag of the sources that a router reads. The leader also measures the disabled ones. */
import { systemClock } from "../../base/clock.ts";
import { DisabledSources } from "../hosting/stages/disabled_sources.ts";
import type { HostedStages } from "../hosting/stages/hosted_stages.ts";
import type { ConnectorHost } from "../hosting/stages/remote_driver.ts";
import { SourceLags } from "../hosting/stages/source_lags.ts";
import { type LagNote, StandingLags } from "../hosting/stages/standing_lags.ts";
import { VersionNotes } from "../hosting/stages/version_notes.ts";
import type { PullSupervisor } from "../../core/pull/pull_supervisor.ts";
import type { StartedNode } from "./start_node.ts";
import type { StartedParts } from "./started_parts.ts";

export interface LagParts {
  readonly node: StartedNode;
  readonly host: ConnectorHost;
  readonly hosted: Pick<HostedStages, "sources">;
  readonly pulls: Pick<PullSupervisor, "partitionsOf">;
}

export function startLags(
  { node, host, hosted, pulls }: LagParts,
  started: StartedParts,
): SourceLags {
  const { state, metadata } = node.replicated;
  const leads = () => metadata.leader?.id === node.nodeId && !host.local;
  const disabled = started.add(
    new DisabledSources(
      host,
      state,
      () => leads() ? state.pipelines.list() : [],
    ),
  );
  const notes = new VersionNotes<LagNote>("lag", state, host.memoryOf);
  return started.add(
    new SourceLags({
      sources: () => hosted.sources(),
      partitionsOf: (source) => pulls.partitionsOf(source),
      disabled: () => disabled.present(),
      standing: new StandingLags(state, notes, systemClock),
    }),
  );
}
