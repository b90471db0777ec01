/** A simulated cluster with a router's default times and without faults, for tests of how long things take. */
import { resolveConsensusOptions } from "../../lib/core/cluster/consensus/settings.ts";
import {
  encodeKvCommand,
  KvMachine,
} from "../fixtures/consensus/kv_machine.ts";
import { Invariants } from "./invariants.ts";
import { LeaderWatch } from "./leader_watch.ts";
import { Network } from "./network.ts";
import { SimCluster } from "./sim_cluster.ts";
import type { SimNode } from "./sim_node.ts";
import { World } from "./world.ts";

/** Every message takes 1 ms, and arrives. */
class SteadyNetwork extends Network {
  /** The messages to each node so far. */
  readonly received: Map<number, number> = new Map();

  override send(from: number, to: number, arrive: () => void): boolean {
    this.received.set(to, (this.received.get(to) ?? 0) + 1);
    return super.send(from, to, arrive);
  }

  protected override delayMs(): number {
    return 1;
  }
}

export class QuietCluster {
  readonly world: World = new World(1);
  readonly network: SteadyNetwork = new SteadyNetwork(this.world);
  readonly #cluster: SimCluster;

  private constructor(voters: number, learners: number) {
    const settings = resolveConsensusOptions();
    this.#cluster = new SimCluster(
      {
        world: this.world,
        network: this.network,
        invariants: new Invariants(new KvMachine().digest),
        leaders: new LeaderWatch(settings),
        settings,
        bounds: {},
        counts: { snapshotsSaved: 0, snapshotsInstalled: 0 },
      },
      voters,
      learners,
    );
  }

  /** Resolves when node 1 leads. The learners have the highest ids. */
  static async start(voters: number, learners = 0): Promise<QuietCluster> {
    const quiet = new QuietCluster(voters, learners), cluster = quiet.#cluster;
    for (const node of cluster.nodes.values()) node.boot();
    while (!cluster.leader) await quiet.pass(100);
    await quiet.pass(100);
    if (cluster.leader!.id !== 1) await quiet.finish(cluster.transfer(1));
    await quiet.pass(200);
    return quiet;
  }

  node(id: number): SimNode {
    return this.#cluster.nodes.get(id)!;
  }

  up(id: number): NonNullable<SimNode["up"]> {
    return this.node(id).up!;
  }

  /** Runs the cluster until `work` has ended, and returns the ms that it took. */
  async finish(work: Promise<unknown>): Promise<number> {
    const beganMs = this.world.nowMs;
    let isOver = false;
    work.catch(() => {}).then(() => isOver = true);
    await this.world.run(() => isOver);
    await work;
    return this.world.nowMs - beganMs;
  }

  pass(ms: number): Promise<number> {
    return this.finish(this.world.sleep(ms));
  }

  write(id: number): Promise<unknown> {
    const command = encodeKvCommand({ op: "put", key: "k", value: "v" });
    return this.up(id).metadata.propose(command);
  }

  /** Writes through node `id`, one write after the other, until `work` has ended and once more. Returns the longest write in ms. */
  async longestWrite(id: number, work: Promise<unknown>): Promise<number> {
    let isOver = false, longestMs = 0;
    work.then(() => isOver = true);
    for (let isLast = false; !isLast;) {
      isLast = isOver;
      longestMs = Math.max(longestMs, await this.finish(this.write(id)));
    }
    return longestMs;
  }

  /** Stops a node as SIGTERM does. */
  async stop(id: number): Promise<void> {
    await this.up(id).node.close();
    this.node(id).crash();
  }
}
