/**
 * Builds a router from its parts. They start in the order in which they need each other, and stop
 * in the order in which records flow. The router takes nothing new, waits for records in flight,
 * commits offsets, leaves its cluster, and closes the disk.
 */
import { dashboardService } from "../../proto/services.ts";
import { listenerUrl } from "../base/address_forms.ts";
import { systemClock } from "../base/clock.ts";
import { log } from "../base/log.ts";
import { inTime, pause } from "../base/pause.ts";
import { isRecovered } from "../core/cluster/consensus/lineage.ts";
import { openKvStore } from "../core/cluster/store/open_kv_store.ts";
import type { HttpContent } from "../core/monitoring/http_server.ts";
import { guardedServer } from "../core/net/access/guarded_server.ts";
import type { ServiceHost } from "../core/net/rpc/handler.ts";
import type { RpcServer } from "../core/net/rpc/server.ts";
import type { DashboardParts } from "./dashboard/dashboard.ts";
import type { FlowActivity } from "./status/flow_activity.ts";
import {
  dashboardLinks,
  type ServedDashboard,
} from "./handlers/admin/dashboard_links.ts";
import type { RouterAddresses } from "./router_addresses.ts";
import type { RouterParts } from "./router_parts.ts";
import {
  placedAs,
  startAsMember,
  withPresence,
} from "./members/start_as_member.ts";
import { advertised } from "./listen_addresses.ts";
import { becomeMember, type Membership } from "./members/membership.ts";
import { OwnAddress } from "./members/own_address.ts";
import { OwnerGate } from "./owner/owner_gate.ts";
import { OwnerToken } from "./owner/owner_token.ts";
import { PeerServer } from "./peer_server.ts";
import type { PublicServices } from "./public_services.ts";
import { Readiness } from "./readiness.ts";
import { refuseCopy } from "./recovery/copies.ts";
import { lastRunEndMs, mayBeRestored, noteRun } from "./recovery/last_run.ts";
import { reportLosses } from "./recovery/report_losses.ts";
import { startRecovery } from "./recovery/start_recovery.ts";
import {
  isReachable,
  ownAddressOf,
  reachedAt,
  type ResolvedRouterOptions,
  socketsOf,
} from "./router_options.ts";
import { StartChecks } from "./start/start_checks.ts";
import { type StartedNode, startNode } from "./start/start_node.ts";
import { type StartedRecords, startRecords } from "./start/start_records.ts";
import { nameFactsOf } from "../core/cluster/state/name_facts.ts";
import { startServices } from "./start/start_services.ts";
import { StartedParts } from "./start/started_parts.ts";
import { outdatedPipelines } from "./problems/outdated_pipelines.ts";
import { invalidPipelines } from "./problems/process_finders.ts";
import {
  readReplayNotes,
  storeReplayNotes,
} from "./dead_letters/replay_notes.ts";
import { followRenames } from "./follow_renames.ts";
import { noteRestores } from "./note_restores.ts";

/** Election timeouts without a leader. Then the router is not ready. */
const leaderlessTimeoutsMax = 2;
/** Pause after which a stopping router asks its new clients to connect elsewhere. */
const dismissAgainMs = 250;
/** Longest time for the open calls after the drain timeout. Then their records are repeated. */
const lastCallsMsMax = 10_000;
/** Time for the last offsets after the drain timeout. Then their records are repeated. */
const lastCommitMs = 1_000;

/** A running router. */
export class RunningRouter {
  readonly #options: ResolvedRouterOptions;
  readonly #started = new StartedParts();
  #addresses: RouterAddresses | undefined;
  #node: StartedNode | undefined;
  #records: StartedRecords | undefined;
  #services: PublicServices | undefined;
  #readiness: Readiness | undefined;
  #server: RpcServer | undefined;
  /** Set once the router has started. */
  parts!: RouterParts;

  private constructor(options: ResolvedRouterOptions) {
    this.#options = options;
  }

  /**
   * Starts all parts. `fail` is called if the node must stop by itself. In a cluster, the start
   * waits for a majority until `signal` aborts.
   */
  static start(
    options: ResolvedRouterOptions,
    fail: (reason: Error) => void,
    signal: AbortSignal,
  ): Promise<RunningRouter> {
    return startAsMember(options, fail, signal, async (membership, ...rest) => {
      const router = new RunningRouter(placedAs(options, membership));
      try {
        await router.#start(membership, ...rest);
        return router;
      } catch (error) {
        await router.#started.close();
        throw error;
      }
    });
  }

  get addresses(): RouterAddresses {
    return this.#addresses!;
  }

  /** Drains records until the deadline, if given, then stops. */
  async stop(drains = true): Promise<void> {
    this.#readiness?.close();
    if (drains) {
      const { presence, replicated: { state } } = this.#node!;
      const live = () =>
        state.nodes.list().flatMap((node) => node.expired ? [] : node.nodeId);
      const { drainTimeoutMs } = this.#options, leave = () => this.#leave();
      await (presence?.drainTogether(leave, live, drainTimeoutMs) ?? leave());
    }
    await this.#started.close();
  }

  async #leave(): Promise<void> {
    if (this.#readiness?.wasReady) await this.#leaveBalancer();
    const drainEndsAtMs = performance.now() + this.#options.drainTimeoutMs;
    await this.#drain();
    const { flow, letters } = this.#records!;
    storeReplayNotes(
      this.#options.dataDir,
      flow.replayer.receipts,
      (id) => letters.has(id),
    );
    await Promise.all([
      this.#records!.placement?.keys.handOver(),
      // It cannot tell a scale-down from a restart.
      isExtra(this.#options) &&
      this.#services!.mover.handOver(drainEndsAtMs - performance.now()),
    ]);
  }

  /** A balancer moves only new connections, so the clients of open ones are asked to connect again. */
  async #leaveBalancer(): Promise<void> {
    const endMs = systemClock.monotonicMs() + this.#options.stopDelayMs;
    for (let leftMs; (leftMs = endMs - systemClock.monotonicMs()) > 0;) {
      this.#server!.dismissClients();
      this.#records!.dismissSenders();
      await pause(Math.min(leftMs, dismissAgainMs));
    }
  }

  async #drain(): Promise<void> {
    const { flow, pulls } = this.#records!;
    const left = pulls.leave();
    const drained = await inTime(
      this.#options.drainTimeoutMs,
      Promise.all([flow.drain(), left]),
    );
    if (drained !== undefined) return;
    // The records of a call that is cut off would be repeated.
    const callsMs = Math.min(this.#options.drainTimeoutMs / 2, lastCallsMsMax);
    await inTime(callsMs, flow.halt());
    await Promise.all([
      pulls.storeTrails(),
      inTime(lastCommitMs, Promise.all([pulls.acksSent(), flow.commitAll()])),
    ]);
    log.warn("Drain timeout reached: stopping with unsettled records", {
      records: flow.inFlight.records,
      // Unsettled records were not acked, so their sources send them again.
      waitingPipelines: flow.troubledIds.join(),
    });
  }

  async #start(
    membership: Membership,
    fail: (reason: Error) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const [options, started] = [this.#options, this.#started];
    const store = started.add(
      await openKvStore({ ...membership, directory: options.dataDir }),
    );
    await refuseCopy(options, store, signal);
    const isDoubted = await mayBeRestored(options.dataDir);
    const leftAtMs = await lastRunEndMs(options.dataDir);
    // The run ends after the sinks have closed their files.
    const lastParts = started.add(new StartedParts());
    const forPeers = this.#newServer();
    const listen = async (address: string, option?: string) =>
      forPeers.listen(address, option, await socketsOf(options, "raftAddr"));
    const peers = new PeerServer({ listen }, options.raftAddr, fail);
    // Parts stop in reverse order: first the node, then the streams to the others.
    started.add({ close: () => this.#services?.leavePeers() });
    const onPeers = () => peers.peersFound();
    const node: StartedNode = this.#node = withPresence(
      await startNode(options, { store, membership, onPeers, fail }, started),
      { options, letters: () => services.mover, fail },
    );
    started.add(await startRecovery(options, store, node));
    // Former members must learn of a recovery, also while this router is alone.
    if (isRecovered(store.identity.clusterId)) onPeers();
    const { metadata, state } = node.replicated;
    options.guard.access.facts = nameFactsOf(state);
    started.add(followRenames(node.replicated, options.guard));
    const records = this.#records = await startRecords(options, node, started);
    records.flow.replayer.left = readReplayNotes(options.dataDir);
    const own = new OwnAddress({
      ...node,
      configured: ownAddressOf(options),
      metadata,
      listen: () => peers.listen(),
    });
    // A router that began alone has its address only in the log. On loopback, its cluster would lose it.
    if (!isReachable(options) && !own.isAlone) {
      options.guard.protect(advertised(own.url));
    }
    const services = this.#services = await startServices(
      options,
      node,
      records,
      own,
    );
    started.add(services.replayJobs);

    const token = options.guard.asksForOwner
      ? started.add(new OwnerToken(options.dataDir))
      : undefined;
    const known = {
      members: node.gate.runs,
      founders: options.founders,
      state: node.replicated.state,
    };
    const gated = (server: RpcServer): ServiceHost =>
      token
        ? new OwnerGate(server, { ...known, token, host: records.host })
        : server;
    services.addPeers(gated(forPeers));
    const raft = await peers.start(isReachable(options));
    const { tickMs, electionTicks } = options.consensus;
    const electionMs = leaderlessTimeoutsMax * electionTicks * tickMs;
    const readiness = this.#readiness = started.add(
      new Readiness(metadata, services.health, electionMs),
    );
    const http = await this.#listenHttp(records.activity, readiness, {
      ...options,
      ...node,
      own: services.own,
      grpcUrl: (origin) => {
        const bound = this.#addresses?.grpc ?? options.grpcAddr;
        return listenerUrl(reachedAt(bound, origin), node.useTls);
      },
    });
    if (node.presence) started.add(node.presence).start();
    started.add(await becomeMember(options, metadata, signal));
    lastParts.add(await noteRun(options.dataDir));
    started.add(noteRestores(node.replicated));
    // The presence stores the address itself, and Raft would refuse a second change at the same time.
    await (node.presence?.seated(signal) ?? own.announce(signal));
    // A restored host may have only an older part of its files.
    if (membership.formerId && leftAtMs && !isDoubted) {
      await records.counts.reportReturned(membership.formerId, leftAtMs);
    }
    const undeleted = await records.admin.hosted.finishDeletions(async () =>
      (await node.replicated.upToDate(signal)).pipelines
    );
    await started.add(records.spares).start(signal);
    await started.add(records.supervisor).start();

    await records.placement?.start();
    started.add(records.counts).start();
    started.add(records.admin.edits.readers.follow());
    const losses = started.add(await reportLosses(options.dataDir, node));
    records.problems.add(
      losses.findings,
      undeleted,
      () => invalidPipelines(records.supervisor.invalidIds),
      () => outdatedPipelines(records.supervisor.neededEdits),
    );
    const server = this.#server = this.#newServer();
    services.addPublic(gated(server));
    // A further router repeats its Join at this port, which the owner's file names.
    if (token) services.addFounding(gated(server));
    gated(server).add(dashboardService, dashboardLinks(http));
    const grpc = await server.listen(
      options.grpcAddr,
      "grpcAddr",
      await socketsOf(options, "grpcAddr"),
    );
    token?.write(listenerUrl(grpc, node.useTls));
    this.#addresses = { grpc, raft, http: http?.address };
    started.add(options.guard).start();
    records.pulls.start(() => reachedAt(grpc, own.url));
    const checks = started.add(new StartChecks(options, records, readiness));
    this.parts = {
      admin: records.admin,
      coordinator: services.coordinator,
      replicated: node.replicated,
      grants: options.grants,
      dataDir: options.dataDir,
      settled: () => checks.settled(),
      pendingChecks: () => checks.pending(),
    };
    // `serve` applies its files first.
    if (!options.files) await checks.settled();
  }

  #newServer(): RpcServer {
    const server = guardedServer(this.#options.guard);
    this.#started.add({ close: () => server.close(0) });
    return server;
  }

  async #listenHttp(
    activity: FlowActivity,
    readiness: Readiness,
    parts: DashboardParts,
  ): Promise<ServedDashboard | undefined> {
    const { httpAddr, guard } = this.#options;
    if (httpAddr === "") return undefined;
    const { Dashboard } = await import("./dashboard/dashboard.ts");
    const dashboard = this.#started.add(new Dashboard(parts));
    const content: HttpContent = {
      pages: (request) => dashboard.answer(request),
      metrics: activity.metricSources,
      unready: () => readiness.reason,
    };
    const sockets = await socketsOf(this.#options, "httpAddr");
    const server = await guard.listenHttp(httpAddr, content, sockets);
    const { address, scheme } = this.#started.add(server);
    return { address, scheme, dashboard };
  }
}

/** True if the cluster has founders, and this router is none of them. */
function isExtra(options: ResolvedRouterOptions): boolean {
  const { founders } = options;
  return founders.length > 0 && !founders.includes(ownAddressOf(options));
}
