/**
 * Builds a router from its parts. They start in the order in which they need each other, and stop
 * in the order in which records flow. The router takes nothing new, waits for records in flight,
 * commits offsets, leaves its cluster, and closes the disk.
 */
import { inTime } from "../base/pause.ts";
import { systemClock } from "../base/clock.ts";
import type { LeaderClient } from "../metadata/consensus/leader_client.ts";
import { LeaseKeeper } from "../metadata/consensus/lease_keeper.ts";
import { ReplicatedState } from "../metadata/consensus/replicated_state.ts";
import { HttpServer } from "../monitor/http_server.ts";
import { TroubleLog } from "./handlers/trouble_log.ts";
import { Flow } from "../records/flow/flow.ts";
import { serviceConnectTimeoutMs } from "../records/limits.ts";
import { log } from "../base/log.ts";
import { ProcessMetrics } from "../monitor/process_metrics.ts";
import type { MetricSource } from "../monitor/sample.ts";
import { systemRandom } from "../base/random.ts";
import { releaseBytes } from "../net/runtime/release_bytes.ts";
import type { RpcServer } from "../net/rpc/server.ts";
import { systemScheduler } from "../base/scheduler.ts";
import { State } from "../metadata/state/state.ts";
import type { KvDeadLetters } from "../records/dead_letters/kv_dead_letters.ts";
import { openKvDeadLetters } from "../records/dead_letters/open_kv_dead_letters.ts";
import { openKvStore } from "../metadata/store/open_kv_store.ts";
import type { RaftStore } from "../metadata/store/store.ts";
import { FileBackups } from "../metadata/backup/file_backups.ts";
import { ChannelPool } from "../net/channel_pool.ts";
import { Dashboard, type DashboardParts } from "./dashboard/dashboard.ts";
import { FlowActivity } from "./flow_activity.ts";
import { holdingSidecars } from "./holding_sidecars.ts";
import { HostedLifecycle } from "./hosted/hosted_lifecycle.ts";
import { HostedStages } from "./hosted/hosted_stages.ts";
import { replicatedCursors } from "./hosted/replicated_cursors.ts";
import { LetterReplays } from "./letter_replays.ts";
import { becomeMember, type Membership, membershipOf } from "./membership.ts";
import { OwnAddress } from "./own_address.ts";
import { PeerServer } from "./peer_server.ts";
import { DistantProducers } from "./distant_producers.ts";
import { PendingRecords } from "./pending_records.ts";
import { PipelineSupervisor } from "./pipeline_supervisor.ts";
import { nodeMetrics } from "./node_metrics.ts";
import { pipelinesPort } from "./pipelines_port.ts";
import { TailHandler } from "./handlers/tail_handler.ts";
import { PublicServices } from "./public_services.ts";
import { PullRelay } from "../records/pull/pull_relay.ts";
import { PullSupervisor } from "../records/pull/pull_supervisor.ts";
import { PulledStages } from "../records/pull/pulled_stages.ts";
import { Readiness } from "./readiness.ts";
import {
  isReachable,
  ownAddressOf,
  reachedAt,
  type ResolvedRouterOptions,
} from "./router_options.ts";
import { startNode } from "./start_node.ts";
import { StateDirectory } from "./service_directory.ts";
import { SidecarActivity } from "./sidecar_activity.ts";
import { SinkLetters } from "../records/dead_letters/sink_letters.ts";
import {
  exporterOf,
  type SpanExporter,
} from "../records/traces/span_exporter.ts";
import { ClusterTraces } from "./cluster_traces.ts";

/** Addresses of a started router. */
export interface RouterAddresses {
  /** For sources, services and operators. */
  readonly grpc: string;
  /** For the other nodes; undefined if the node is alone. */
  readonly raft: string | undefined;
  /** For metrics and health checks; undefined if switched off. */
  readonly http: string | undefined;
}

/** A running router. */
export class RunningRouter {
  readonly #options: ResolvedRouterOptions;
  /** How to stop the started parts; the last one stops first. */
  readonly #started: (() => Promise<void> | void)[] = [];
  #addresses: RouterAddresses | undefined;
  #flow: Flow | undefined;
  #spans: SpanExporter | undefined;
  #pulls: PullSupervisor | undefined;
  #services: PublicServices | undefined;
  #readiness: Readiness | undefined;

  private constructor(options: ResolvedRouterOptions) {
    this.#options = options;
  }

  /**
   * Starts all parts. `fail` is called if the node must stop by itself. In a cluster, the start
   * waits for a majority until `signal` aborts.
   */
  static async start(
    options: ResolvedRouterOptions,
    fail: (reason: Error) => void,
    signal: AbortSignal,
  ): Promise<RunningRouter> {
    const router = new RunningRouter(options);
    try {
      await router.#start(fail, signal);
      return router;
    } catch (error) {
      await router.#stopAll();
      throw error;
    }
  }

  get addresses(): RouterAddresses {
    return this.#addresses!;
  }

  /** Drains records until the deadline, if given, then stops. */
  async stop(drains = true): Promise<void> {
    this.#readiness?.drain();
    if (drains) await this.#drain();
    await this.#stopAll();
  }

  async #drain(): Promise<void> {
    const left = this.#pulls?.leave();
    const drained = await inTime(
      this.#options.drainTimeoutMs,
      Promise.all([this.#flow?.drain(), left]),
    );
    if (drained !== undefined) return;
    log.warn("Drain timeout reached: stopping with unsettled records", {
      records: this.#flow?.inFlight.records,
      // Unsettled records were not acked, so their sources send them again.
      waitingPipelines: this.#flow?.troubledIds.join(),
    });
  }

  async #start(
    fail: (reason: Error) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const { dataDir, nodeId, dial, grants, grpc: { tls } } = this.#options;
    const state = new State();
    const membership = await membershipOf(this.#options, signal);
    const store = await this.#openStore(membership);
    const forPeers = this.#ownServer();
    const peers = new PeerServer(forPeers, this.#options.raftAddr, fail);
    // Parts stop in reverse order: first the node, then the streams to the others.
    this.#started.push(() => this.#services?.leavePeers());
    const { node, gate, leader } = await startNode(
      this.#options,
      { store, state, membership, onPeers: () => peers.peersFound() },
      (part) => this.#own(part),
    );
    node.failed.then(fail);
    const replicated = new ReplicatedState(node.metadata, state);
    const leases = this.#startLeases(replicated, leader);
    const channels = this.#own(
      ChannelPool.forServices({
        connectTimeoutMs: serviceConnectTimeoutMs,
        ...dial,
      }),
    );
    const outlets = await PulledStages.open(nodeId, dataDir);
    const host = { nodeId, grants, cursors: replicatedCursors(replicated) };
    const hosted = this.#own(
      new HostedStages({
        ...host,
        messageBytesMax: dial.messageBytesMax,
        pullsChanged: () => this.#pulls?.changed(),
      }),
    );
    const directory = new StateDirectory(
      state,
      channels,
      outlets,
      hosted,
      systemRandom,
    );
    const letters = await this.#openLetters(store, directory);
    const place = { nodeId, replicated, useTls: tls !== undefined };
    const producers = new DistantProducers(place, channels, dial);
    const flow = this.#flow = this.#startFlow(
      replicated,
      directory,
      letters,
      producers,
    );
    const pulls = this.#pulls = this.#own(
      new PullSupervisor({
        nodeId,
        clusterId: store.identity.clusterId,
        flow: this.#options.flow,
        intake: flow,
        localSources: () => hosted.sources(),
        channels,
        replicated,
        leases,
        clock: systemClock,
        scheduler: systemScheduler,
      }),
    );
    const own = new OwnAddress({
      ...place,
      configured: ownAddressOf(this.#options),
      metadata: node.metadata,
      listen: () => peers.listen(),
    });
    const supply = this.#own(
      new PullRelay({
        ...place,
        dial,
        local: outlets,
        scheduler: systemScheduler,
      }),
    );
    const ofNode = () => nodeMetrics(nodeId, node.metadata, letters);
    const activity = this.#startMetrics(
      flow,
      pulls,
      directory,
      new SidecarActivity({ state, dial, clock: systemClock }),
      ofNode,
    );
    const supervisor = new PipelineSupervisor(
      replicated,
      pipelinesPort({ flow, directory, outlets, hosted, pulls }),
      systemClock,
      systemScheduler,
    );
    const services = this.#services = new PublicServices({
      replicated,
      leases,
      store,
      flow,
      supply,
      letters,
      replays: this.#own(
        new LetterReplays({ nodeId, state, flow, letters, dial }),
      ),
      activity,
      tails: new TailHandler(flow.taps, place, dial),
      pending: new PendingRecords({ ...place, flow, dial }),
      hosted: new HostedLifecycle(host),
      traces: new ClusterTraces({ ...place, flow, letters, dial }),
      sidecars: holdingSidecars(state, dial),
      producers,
      peer: node.peer,
      reachable: own,
      gate,
      leader,
      backups: await FileBackups.open(`${dataDir}/backups`),
      messageBytesMax: dial.messageBytesMax,
      caughtUp: () => supervisor.caughtUp(),
    });
    services.addPeers(forPeers);
    const raft = await peers.start(isReachable(this.#options));
    const readiness = this.#readiness = new Readiness(
      node.metadata,
      services.health,
    );
    const http = await this.#listenToReaders(activity, readiness, {
      ...this.#options,
      ...place,
      own: services.own,
    });
    this.#own(await becomeMember(this.#options, node.metadata, signal));
    await own.announce(signal);
    await this.#own(supervisor).start();
    const server = this.#ownServer();
    services.addPublic(server);
    const grpc = await server.listen(this.#options.grpcAddr, "grpcAddr");
    this.#addresses = { grpc, raft, http };
    this.#own(this.#options.guard).start(this.#addresses);
    readiness.started();
    pulls.start(() => reachedAt(grpc, own.url));
  }

  #ownServer(): RpcServer {
    const server = this.#options.guard.newServer();
    this.#started.push(() => server.close(0));
    return server;
  }

  /** Registers how a part is stopped. */
  #own<T extends { close(): Promise<void> | void }>(part: T): T {
    this.#started.push(() => part.close());
    return part;
  }

  async #stopAll(): Promise<void> {
    for (
      let stop = this.#started.pop();
      stop !== undefined;
      stop = this.#started.pop()
    ) {
      try {
        await stop();
      } catch (error) {
        log.error("A part of the router failed to stop", { error });
      }
    }
  }

  async #openStore(membership: Membership): Promise<RaftStore> {
    const { identity, first } = membership;
    const store = await openKvStore({
      directory: this.#options.dataDir,
      identity,
      ...first ? { first } : {},
    });
    return this.#own(store);
  }

  #startLeases(
    replicated: ReplicatedState,
    leader: LeaderClient,
  ): LeaseKeeper {
    const leases = new LeaseKeeper(
      replicated,
      leader,
      systemClock,
      systemScheduler,
    );
    leases.start();
    return this.#own(leases);
  }

  async #openLetters(
    { identity }: RaftStore,
    directory: StateDirectory,
  ): Promise<KvDeadLetters> {
    const letters = await openKvDeadLetters({
      directory: this.#options.dataDir,
      identity,
      sinks: new SinkLetters(directory),
    });
    return this.#own(letters);
  }

  #startFlow(
    replicated: ReplicatedState,
    directory: StateDirectory,
    deadLetters: KvDeadLetters,
    producers: DistantProducers,
  ): Flow {
    const { state } = replicated;
    this.#spans = exporterOf("router", this.#options.nodeId);
    const flow = new Flow({
      services: directory,
      deadLetters,
      producers,
      offsets: {
        committed: (...partition) => state.position(...partition),
        commit: (positions) => this.#pulls!.commit(positions),
      },
      clock: systemClock,
      scheduler: systemScheduler,
      random: systemRandom,
      release: releaseBytes,
      spans: this.#spans && this.#own(this.#spans),
    }, this.#options.flow);
    this.#own(new TroubleLog(flow, systemScheduler));
    return this.#own(flow);
  }

  #startMetrics(
    flow: Flow,
    pulls: PullSupervisor,
    { calls }: StateDirectory,
    sidecars: SidecarActivity,
    ofNode: MetricSource,
  ): FlowActivity {
    const metrics = new ProcessMetrics(systemScheduler, systemClock);
    this.#own(metrics);
    return new FlowActivity(flow, calls, pulls, sidecars, [
      () => metrics.metrics(),
      () => pulls.metrics(),
      () => this.#spans?.metrics() ?? [],
      () => this.#options.guard.metrics(),
      ofNode,
    ]);
  }

  async #listenToReaders(
    activity: FlowActivity,
    readiness: Readiness,
    parts: DashboardParts,
  ): Promise<string | undefined> {
    const { httpAddr } = this.#options;
    if (httpAddr === "") return undefined;
    const dashboard = this.#own(new Dashboard(parts));
    const server = await HttpServer.listen(httpAddr, {
      pages: (request) => dashboard.answer(request),
      metrics: activity.metricSources,
      access: this.#options.access,
      unready: () => readiness.reason,
    }, "httpAddr");
    return this.#own(server).address;
  }
}
