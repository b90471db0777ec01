/** Opens the places to which the flow sends records: services, consumers, hosted stages and dead letters. */
import { systemClock } from "../../base/clock.ts";
import { systemRandom } from "../../base/random.ts";
import type {
  MirrorFeed,
  StageName,
} from "../../connectors/shared/contract/contract.ts";
import { CheckedFunctions } from "../../functions/checked_functions.ts";
import { ChannelPool } from "../../core/net/channel_pool.ts";
import { readsSnapshot } from "../../pipelines/plan/checks/snapshot_checks.ts";
import { resetSuffix } from "../../pipelines/plan/checks/rewind_checks.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import { SinkLetters } from "../../core/dead_letters/sink_letters.ts";
import { serviceConnectTimeoutMs } from "../../core/limits.ts";
import { PulledStages } from "../../core/pull/pulled_stages.ts";
import { AddressDirectory } from "../hosting/addresses/address_directory.ts";
import { AddressedSources } from "../hosting/addresses/addressed_sources.ts";
import { ConnectorWorkers } from "../hosting/stages/connector_workers.ts";
import { DedupeFiles } from "../hosting/stages/dedupe_files.ts";
import { HostedLifecycle } from "../hosting/stages/hosted_lifecycle.ts";
import { HostedStages } from "../hosting/stages/hosted_stages.ts";
import { feedOf } from "../hosting/stages/mirror_copies.ts";
import { replicatedCursors } from "../hosting/stages/replicated_cursors.ts";
import { ReplicatedGaps } from "../hosting/stages/replicated_gaps.ts";
import { ReplicatedMemory } from "../hosting/stages/replicated_memory.ts";
import { configValues, functionSecrets } from "../hosting/stages/secrets.ts";
import { SnapshotMemory } from "../hosting/stages/snapshot_memory.ts";
import { SourceRequests } from "../hosting/stages/source_requests.ts";
import { stageSurroundings } from "../hosting/stages/stage_surroundings.ts";
import { WrittenTargets } from "../hosting/stages/written_targets.ts";
import { ValueCounts } from "../hosting/stages/value_counts.ts";
import { letterEnvelopes } from "../dead_letters/letter_envelopes.ts";
import { openRouterLetters } from "../dead_letters/start_letters.ts";
import { Peers } from "../hosting/placement/peers.ts";
import { RouterPlacement } from "../hosting/placement/router_placement.ts";
import { WrittenFiles } from "../hosting/placement/written_files.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import { StateDirectory } from "../service_directory.ts";
import type { StartedNode } from "./start_node.ts";
import type { StartedParts } from "./started_parts.ts";
import { homeOf } from "../../pipelines/plan/placement.ts";
import { LeftOutTracker } from "../hosting/stages/left_out_tracker.ts";
import { VersionNotes } from "../hosting/stages/version_notes.ts";
import type { ConfigPieces } from "../../core/topology/config_references.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import type { PullSupervisor } from "../../core/pull/pull_supervisor.ts";

/** The parts that start after the targets. */
export type LaterParts = Partial<{ flow: Flow; pulls: PullSupervisor }>;

export async function openTargets(
  { nodeId, dataDir, dial, grants, local, bounds, founders }:
    ResolvedRouterOptions,
  node: StartedNode,
  started: StartedParts,
  later: LaterParts,
) {
  const { replicated, store: { identity } } = node;
  const channels = started.add(
    ChannelPool.forServices({
      connectTimeoutMs: serviceConnectTimeoutMs,
      ...dial,
    }),
  );
  const outlets = await PulledStages.open(nodeId, dataDir);
  const workers = started.add(
    local?.workers ?? new ConnectorWorkers(grants),
  );
  const values = new ValueCounts();
  const peers = new Peers(node, dial);
  const snapshot = new SnapshotMemory(() => {
    const read = local?.reads && replicated.state.pipelines.get(local.reads);
    return !!read && readsSnapshot(storedPlan(read));
  });
  const memoryOf = (stage: StageName) =>
    snapshot.around(new ReplicatedMemory(replicated, nodeId, stage));
  const host = {
    values,
    leftOutTracker: new LeftOutTracker(
      systemClock,
      new VersionNotes("omissions", replicated.state, memoryOf),
      ({ pipelineId }) => {
        const pipeline = replicated.state.pipelines.get(pipelineId);
        return pipeline ? resetSuffix(storedPlan(pipeline)) : "";
      },
    ),
    requests: new SourceRequests(replicated, nodeId),
    local,
    checked: local && started.add(new CheckedFunctions()),
    nodeId,
    dataDir,
    grants,
    tls: dial.tls,
    readSecrets: (written: Readonly<Record<string, string>>) =>
      functionSecrets(written, grants),
    readConfig: (written: ConfigPieces) => configValues(written, grants),
    workers,
    leaseLeftMs: (id: string) => later.pulls?.leaseLeftMs(id) ?? 0,
    peers: local ? undefined : peers,
    cursors: replicatedCursors(replicated),
    gaps: new ReplicatedGaps(replicated),
    memoryOf,
    homeOf: ({ pipelineId, stageId }: StageName) =>
      homeOf(
        replicated.state.pipelines.get(pipelineId)?.homes,
        stageId,
        peers.members,
      ),
    feedOf: (stage: StageName): Required<MirrorFeed> =>
      feedOf(host, replicated.state, stage),
    ...stageSurroundings(replicated),
    written: new WrittenTargets(replicated, nodeId, memoryOf),
  };
  const pullsChanged = (): void => later.pulls?.changed();
  const keys = started.add(
    new DedupeFiles(dataDir, replicated.state, () => peers.members.length || 1),
  );
  const written = new WrittenFiles(replicated, identity.clusterId, host);
  const placement = local ? undefined : started.add(
    new RouterPlacement({
      replicated,
      host: { ...host, peers },
      files: keys,
      written: founders.length > 0 ? written : undefined,
      hosted: () => hosted,
      flow: () => later.flow!,
      pullsChanged,
    }),
  );
  const hosted: HostedStages = started.add(
    new HostedStages(
      { ...host, messageBytesMax: dial.messageBytesMax, pullsChanged },
      placement?.relay,
    ),
  );
  const addresses = started.add(new AddressDirectory({ grants, ...dial }));
  const addressed = started.add(new AddressedSources({ grants, ...dial }));
  const directory = new StateDirectory(
    replicated.state,
    channels,
    outlets,
    hosted,
    systemRandom,
    { addresses, inProcess: local?.instances },
  );
  const envelope = letterEnvelopes(nodeId, systemClock, replicated.state);
  const sinks = new SinkLetters(directory, envelope);
  const letters = started.add(await openRouterLetters(dataDir, node, sinks));
  const lifecycle = new HostedLifecycle(host, bounds, hosted);
  return {
    channels,
    outlets,
    hosted,
    keys,
    peers,
    placement,
    lifecycle,
    directory,
    addresses,
    addressed,
    letters,
    host,
    written,
  };
}
