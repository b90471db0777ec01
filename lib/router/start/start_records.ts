/** Starts the parts of a router that move records, on top of its node. */
import { systemClock } from "../../base/clock.ts";
import { systemRandom } from "../../base/random.ts";
import { systemScheduler } from "../../base/scheduler.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { ProcessMetrics } from "../../core/monitoring/process_metrics.ts";
import { releaseBytes } from "../../core/net/runtime/release_bytes.ts";
import type { KvDeadLetters } from "../../core/dead_letters/kv_dead_letters.ts";
import type { Mend } from "../../core/dead_letters/letter_replay.ts";
import { logBounds } from "../../core/flow/bounds_log.ts";
import { flowMetrics } from "../../core/flow/front/flow_metrics.ts";
import { Flow } from "../../core/flow/front/flow.ts";
import { cursorMark } from "../hosting/stages/start_cursors.ts";
import type { LocalSource } from "../../core/pull/local_source.ts";
import type { PullProgress } from "../../core/pull/pull_progress.ts";
import { replicatedProgress } from "../../core/pull/replicated_progress.ts";
import { PullRelay } from "../../core/pull/pull_relay.ts";
import { PullSupervisor } from "../../core/pull/pull_supervisor.ts";
import { exporterOf } from "../../core/traces/span_exporter.ts";
import type { AddressedSources } from "../hosting/addresses/addressed_sources.ts";
import { clusterLags } from "../status/cluster_lags.ts";
import { DistantProducers } from "../distant_producers.ts";
import { FlowActivity } from "../status/flow_activity.ts";
import { GroupRoutes } from "../groups/group_routes.ts";
import { AdminHandler } from "../handlers/admin/admin_handler.ts";
import { SourceResets } from "../handlers/checkpoint/source_resets.ts";
import type { ProblemList } from "../../core/monitoring/problems/problem_list.ts";
import { ClusterProblems } from "../problems/cluster_problems.ts";
import { startProblems } from "../problems/start_problems.ts";
import type { HostedLifecycle } from "../hosting/stages/hosted_lifecycle.ts";
import type { HostedStages } from "../hosting/stages/hosted_stages.ts";
import { lateWritesOf, targetKeyOf } from "../hosting/stages/late_writes.ts";
import { gapMetric } from "../hosting/stages/open_gaps.ts";
import type { ConnectorHost } from "../hosting/stages/remote_driver.ts";
import type { SourceLags } from "../hosting/stages/source_lags.ts";
import {
  type LetterKeepers,
  letterPartsOf,
} from "../dead_letters/start_letters.ts";
import { foundingId } from "../../core/cluster/consensus/lineage.ts";
import { routerMetrics } from "../status/router_metrics.ts";
import { nodeMetrics } from "../status/node_metrics.ts";
import { PendingRecords } from "../status/pending_records.ts";
import { PipelineSupervisor } from "../pipeline_supervisor.ts";
import { openWritesIn } from "../open_writes_file.ts";
import { pipelinesPort } from "../pipelines_port.ts";
import { ClusterRates } from "../status/cluster_rates.ts";
import type { Peers } from "../hosting/placement/peers.ts";
import type { RouterPlacement } from "../hosting/placement/router_placement.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import { SidecarActivity } from "../status/sidecar_activity.ts";
import type { StartedNode } from "./start_node.ts";
import type { StartedParts } from "./started_parts.ts";
import { lettersByStage } from "../handlers/admin/edits/letters_by_stage.ts";
import { startLags } from "./start_lags.ts";
import { type LaterParts, openTargets } from "./open_targets.ts";
import { offsetPort } from "./offset_port.ts";

export interface StartedRecords extends LetterKeepers {
  readonly flow: Flow;
  readonly pulls: PullSupervisor;
  readonly supply: PullRelay;
  readonly letters: KvDeadLetters;
  readonly producers: DistantProducers;
  readonly rates: ClusterRates;
  readonly groups: GroupRoutes;
  readonly hosted: HostedLifecycle;
  readonly effectOf: HostedStages["effectOf"];
  readonly resets: SourceResets;
  readonly peers: Peers;
  /** Absent for a router without ports. */
  readonly placement: RouterPlacement | undefined;
  readonly activity: FlowActivity;
  readonly admin: AdminHandler;
  readonly lags: SourceLags;
  readonly problems: ProblemList;
  readonly clusterProblems: ClusterProblems["report"];
  /** Not started yet: the node must be a member of its cluster first. */
  readonly supervisor: PipelineSupervisor;
  /** For a router without ports, whose caller reads the sources. */
  readonly sources: () => Iterable<LocalSource>;
  readonly dismissSenders: () => void;
  /** For the flow and the ports. */
  readonly forgetSettled: Flow["forgetSettled"];
  readonly addressedSources: AddressedSources["list"];
  readonly progress: PullProgress;
  readonly finishSinks: (waitMs: number) => Promise<void>;
  readonly createTarget: HostedStages["createTarget"];
  readonly sink: HostedStages["sink"];
  /** By pipeline id. That caller can change each dead letter for its replay. */
  readonly menders: Map<string, Mend>;
  readonly host: ConnectorHost;
  readonly state: State;
}

const time = { clock: systemClock, scheduler: systemScheduler };

export async function startRecords(
  options: ResolvedRouterOptions,
  node: StartedNode,
  started: StartedParts,
): Promise<StartedRecords> {
  const { nodeId, dial, guard } = options;
  const { replicated, store: { identity } } = node;
  const { state, metadata } = replicated;
  // The targets work while their files are still opened, and so before there are pulls.
  const later: LaterParts = {};
  const targets = await openTargets(options, node, started, later);
  const { channels, directory, letters, keys, placement } = targets;
  const places = placement?.places;
  const producers = new DistantProducers(node, channels, dial);
  const rates = started.add(new ClusterRates(node, targets.peers));
  const groups = started.add(
    new GroupRoutes(replicated, directory, targets.peers),
  );
  const spans = exporterOf("router", nodeId);
  const flow: Flow = later.flow = new Flow({
    ...time,
    services: directory,
    groups,
    deadLetters: letters,
    keys,
    otherKeys: placement?.otherKeys,
    producers,
    rates: options.local ? undefined : rates,
    offsets: offsetPort(state, (positions) => pulls.commit(positions)),
    targetKeyOf: (pipelineId, stage) => targetKeyOf(state, pipelineId, stage),
    effectOf: (...stage) => targets.hosted.effectOf(...stage),
    noteOpenWrites: await openWritesIn(options.dataDir),
    random: systemRandom,
    release: releaseBytes,
    // A router without ports sends no messages, and has no flag for their size.
    messageBytesMax: options.local ? Infinity : dial.messageBytesMax,
    readConfig: targets.host.readConfig,
    isClosure: (name) => options.local?.instances?.has(name) ?? false,
    spans: spans && started.add(spans),
  }, options.flow);
  logBounds(options.flow);
  targets.addresses.onChange = () => flow.servicesChanged();
  started.add(flow);
  const pulls: PullSupervisor = later.pulls = started.add(
    new PullSupervisor({
      ...time,
      ...node,
      clusterId: foundingId(identity.clusterId),
      flow: options.flow,
      intake: flow,
      leaseMs: options.leaseMs,
      dealsEvenly: options.founders.length > 0,
      dataDir: options.dataDir,
      lateWrites: lateWritesOf({
        ...targets.host,
        replicated,
        flow,
        onLateWrite: options.onLateWrite,
      }),
      markOf: (assignment) => cursorMark(state, assignment),
      localSources: () => targets.hosted.sources(),
      addressedSources: () => targets.addressed.list(),
      mayPull: (sourceId) => places?.mayPull(sourceId) ?? true,
      channels,
    }),
  );
  const supply = started.add(
    new PullRelay({ ...time, ...node, dial, local: targets.outlets }),
  );
  const lags = startLags({ ...targets, node, pulls }, started);
  const process = started.add(new ProcessMetrics(systemScheduler, systemClock));
  const sidecars = new SidecarActivity({ ...time, ...node, state, dial });
  const problems = started.add(
    await startProblems(options, {
      ...targets,
      node,
      flow,
      pulls,
      lags,
      process,
    }),
  );
  problems.add(() => targets.host.requests.findings());
  // A run has printed the warning, and the next steps are those for a cluster.
  if (!options.local) {
    problems.add(() => targets.host.leftOutTracker.findings());
  }
  const clusterProblems = new ClusterProblems(node, problems, dial).report;
  const activity = new FlowActivity(
    flow,
    directory.calls,
    pulls,
    {
      sidecars,
      letters,
      values: targets.host.values,
      lags: (signal) => clusterLags({ ...node, lags, dial }, signal),
      clusterLetters: (id) => lettersByStage({ ...node, letters, dial }, id),
    },
    routerMetrics({ state, flow, lags, letters, problems }, [
      () => process.metrics(),
      () => pulls.metrics(),
      () => lags.metrics(),
      () => targets.host.values.metrics(),
      () => [targets.host.requests.metric()],
      () => spans?.metrics() ?? [],
      () => [gapMetric(state)],
      () => guard.metrics(),
      () => letters.expiry.metrics(),
      () => nodeMetrics(nodeId, metadata, letters),
      () => flowMetrics(flow, targets.host.workers.backlog),
      () => [node.histories.metric()],
    ]),
  );
  return {
    flow,
    pulls,
    supply,
    letters,
    peers: targets.peers,
    ...letterPartsOf(options, node, { ...targets, gaps: targets.host.gaps }),
    producers,
    rates,
    groups,
    lags,
    problems,
    clusterProblems,
    hosted: targets.lifecycle,
    effectOf: (...stage) => targets.hosted.effectOf(...stage),
    resets: new SourceResets(replicated, targets.host, directory),
    placement,
    sources: () => targets.hosted.sources(),
    forgetSettled: (pipelineId) => {
      flow.forgetSettled(pipelineId);
      targets.hosted.forgetSettled(pipelineId);
    },
    dismissSenders: () => {
      for (const source of targets.hosted.sources()) source.dismissSenders();
    },
    addressedSources: () => targets.addressed.list(),
    progress: replicatedProgress(replicated),
    finishSinks: (waitMs) => targets.hosted.finish(waitMs),
    createTarget: (stage) => targets.hosted.createTarget(stage),
    sink: (stageId) => targets.hosted.sink(stageId),
    menders: new Map(),
    host: targets.host,
    state,
    activity,
    admin: new AdminHandler(
      replicated,
      activity,
      new PendingRecords({ ...node, flow, pulls, dial }),
      targets.lifecycle,
      {
        status: (leader, signal) => node.leader.status(leader, signal),
        notes: () => node.presence?.steward.notes(),
        alert: () => node.histories.alert,
        problems: clusterProblems,
      },
    ),
    supervisor: new PipelineSupervisor(
      replicated,
      pipelinesPort({ ...targets, state, flow, pulls, places }),
      systemClock,
      systemScheduler,
    ),
  };
}
