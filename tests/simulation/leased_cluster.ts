/** Simulated routers with the real state, leases and driver. Each router that holds a lease keeps storing a position. */
import { abortable } from "../../lib/base/abortable.ts";
import { LeaseKeeper } from "../../lib/core/cluster/consensus/lease_keeper.ts";
import { MetadataNode } from "../../lib/core/cluster/consensus/metadata_node.ts";
import { NodeLease } from "../../lib/core/cluster/consensus/node_lease.ts";
import { commitOffsets } from "../../lib/core/cluster/consensus/offset_changes.ts";
import { ReplicatedState } from "../../lib/core/cluster/consensus/replicated_state.ts";
import { resolveConsensusOptions } from "../../lib/core/cluster/consensus/settings.ts";
import { State } from "../../lib/core/cluster/state/state.ts";
import { openStore } from "../../lib/core/cluster/store/open_store.ts";
import { firstState } from "../../lib/router/members/membership.ts";
import { SimDisk } from "./disk.ts";
import { Network } from "./network.ts";
import { Process, SimClock } from "./process.ts";
import {
  type Directory,
  type Reachable,
  simLeader,
  SimTransport,
} from "./sim_transport.ts";
import { World } from "./world.ts";

export interface LeasedRouter extends Reachable {
  readonly id: number;
  readonly disk: SimDisk;
  readonly replicated: ReplicatedState;
  readonly metadata: ReplicatedState["metadata"];
  readonly leases: LeaseKeeper;
  readonly lease: NodeLease;
  /** The number of positions that the cluster has stored for it. */
  stored: number;
}

export class LeasedCluster implements Directory {
  readonly world: World;
  readonly routers: LeasedRouter[] = [];
  isIdle = false;
  readonly #network: Network;

  private constructor(seed: number) {
    this.world = new World(seed);
    this.#network = new Network(this.world);
  }

  static async start(seed: number, size = 3): Promise<LeasedCluster> {
    const cluster = new LeasedCluster(seed);
    const ids = Array.from({ length: size }, (_, at) => at + 1);
    for (const id of ids) void cluster.#run(id, ids);
    // The routers must have queued their first events, or the time would jump to the deadline.
    await new Promise(setImmediate);
    await cluster.within(
      30_000,
      () => cluster.routers.filter(({ stored }) => stored > 2).length === size,
    );
    return cluster;
  }

  get leader(): LeasedRouter | undefined {
    return this.routers.find(({ process, metadata }) =>
      process.alive && metadata.role.role === "leader"
    );
  }

  get followers(): LeasedRouter[] {
    return this.routers.filter((each) => each !== this.leader);
  }

  /** True if the leader gives partitions to this router. */
  isLive({ id }: LeasedRouter): boolean | undefined {
    return this.leader?.replicated.state.nodes.list().some((
      { nodeId, expired },
    ) => nodeId === id && !expired);
  }

  /** Runs the cluster until `holds`, and throws if that takes longer than `ms`. */
  async within(ms: number, holds: () => unknown): Promise<void> {
    await this.#pass(ms, holds);
    if (!holds()) throw new Error(`does not hold within ${ms} ms: ${holds}`);
  }

  /** Runs the cluster for `ms`, and throws if `holds` is false after any event. */
  async during(ms: number, holds: () => unknown): Promise<void> {
    await this.#pass(ms, () => !holds());
    if (!holds()) throw new Error(`ends at ${this.world.nowMs} ms: ${holds}`);
  }

  reach(id: number): LeasedRouter | undefined {
    return this.routers.find((each) => each.id === id && each.process.alive);
  }

  isRemoved(): boolean {
    return false;
  }

  maySpare(): boolean {
    return false;
  }

  async #pass(ms: number, isDone: () => unknown): Promise<void> {
    let isOver = false;
    this.world.after(ms, 0, () => isOver = true);
    await this.world.run(() => isOver || Boolean(isDone()));
  }

  async #run(id: number, ids: readonly number[]): Promise<void> {
    const { world } = this;
    const network = this.#network;
    const process = new Process(world, id, new SimClock(world));
    const { scheduler, clock: { clock } } = process;
    const disk = new SimDisk(world, id);
    const state = new State();
    const members = ids.map((id) => ({
      id,
      address: `http://node-${id}:1`,
      removed: false,
    }));
    const { metadata, peer } = await MetadataNode.start({
      store: await openStore(disk.open(process), {
        identity: { clusterId: "simulation", nodeId: id },
        first: firstState(members),
        scheduler,
      }),
      machine: state,
      connect: (events, { nodeInfo }) =>
        new SimTransport(
          world,
          network,
          this,
          process,
          events,
          nodeInfo,
          () => {},
        ),
      leader: simLeader(network, this, process),
      settings: resolveConsensusOptions({ heartbeatIntervalMs: 250 }),
      clock,
      scheduler,
      random: world.chance(`node ${id}`).next,
    });
    const replicated = new ReplicatedState(metadata, state);
    const leases = new LeaseKeeper(
      replicated,
      {
        renewLeases: (leader, all, signal) =>
          abortable(
            network.call(
              process,
              leader.id,
              () => this.reach(leader.id),
              (target) => Promise.try(() => target.leases.renewAll(all)),
            ),
            signal,
          ),
      },
      clock,
      scheduler,
    );
    const lease = new NodeLease({
      replicated,
      leases,
      clock,
      scheduler,
      nodeId: id,
      address: () => `node-${id}`,
      changed: () => {},
    });
    const router: LeasedRouter = {
      id,
      process,
      disk,
      replicated,
      metadata,
      peer,
      leases,
      lease,
      propose: (_leader, requestId, command, signal, levels) =>
        metadata.propose(command, { requestId, signal, levels }),
      heard: new Map(),
      stored: 0,
    };
    this.routers.push(router);
    leases.start();
    lease.start();
    for (let offset = 0n;; offset++) {
      await process.pauseFor(1_000);
      if (!lease.held || this.isIdle) continue;
      await commitOffsets(replicated, [{
        sourceId: "s",
        partition: id,
        offset,
      }]).then(() => router.stored++, () => {});
    }
  }
}
