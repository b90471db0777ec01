/**
 * One simulation: a cluster of real nodes over a simulated disk, network and clock, with clients, a script
 * of faults, and checks. When the faults end, the cluster must recover: it accepts writes again, and all
 * members reach the same state.
 */
import type { CoreBounds } from "../../lib/core/cluster/consensus/core_bounds.ts";
import type { ConsensusSettings } from "../../lib/core/cluster/consensus/settings.ts";
import { KvMachine } from "../fixtures/consensus/kv_machine.ts";
import type { Chance } from "./chance.ts";
import { describeVerdict } from "./describe_verdict.ts";
import { FaultInjector } from "./fault_injector.ts";
import { type Fault, type FaultKind, planFaults } from "./faults.ts";
import type { HistoryEvent } from "./history.ts";
import { Invariants } from "./invariants.ts";
import { LeaderWatch } from "./leader_watch.ts";
import { checkHistory, type Verdict } from "./linearizability.ts";
import { Network } from "./network.ts";
import { type ClientHabits, type ClientSite, SimClient } from "./sim_client.ts";
import { SimCluster } from "./sim_cluster.ts";
import { World } from "./world.ts";

export interface SimulationOptions {
  readonly seed: number;
  /** The number of events with faults. The recovery adds more. */
  readonly events: number;
  /** @default drawn from the seed */
  readonly script?: readonly Fault[];
}

export interface SimulationResult {
  readonly seed: number;
  /** The first violation, or undefined. */
  readonly violation: string | undefined;
  /** The verdict on the history. Unchecked if there was a violation before. */
  readonly verdict: Verdict["kind"] | "unchecked";
  readonly traceHash: string;
  readonly events: number;
  /** The virtual time at the end, and at the end of the faults. */
  readonly timeMs: number;
  readonly healedMs: number;
  readonly script: readonly Fault[];
  readonly faults: ReadonlyMap<FaultKind, number>;
  readonly messagesLost: number;
  readonly terms: number;
  readonly committed: number;
  readonly snapshotsSaved: number;
  readonly snapshotsInstalled: number;
  readonly membershipChanges: number;
  readonly operations: number;
  readonly acknowledged: number;
  readonly history: readonly HistoryEvent[];
}

/** How long the recovery may take: until writes succeed, and until all members agree. */
const recoveryMs = 30_000;
/** How many operations must succeed after the faults end, before the clients stop. */
const acknowledgedAfter = 20;
/** The length of a script. */
const scriptMs = 600_000;

export async function simulate(
  options: SimulationOptions,
): Promise<SimulationResult> {
  const simulation = new Simulation(options);
  await simulation.trouble();
  await simulation.recovery();
  return simulation.result();
}

class Simulation {
  readonly #options: SimulationOptions;
  readonly #world: World;
  readonly #network: Network;
  readonly #invariants: Invariants;
  readonly #cluster: SimCluster;
  readonly #clients: readonly SimClient[];
  readonly #injector: FaultInjector;
  readonly #script: readonly Fault[];
  readonly #counts = { snapshotsSaved: 0, snapshotsInstalled: 0 };
  readonly #history: HistoryEvent[] = [];
  readonly #acked = { count: 0 };
  #healedMs = 0;
  #verdict: SimulationResult["verdict"] = "unchecked";

  constructor(options: SimulationOptions) {
    this.#options = options;
    const world = this.#world = new World(options.seed);
    const plan = world.chance("plan");
    this.#network = new Network(world);
    this.#invariants = new Invariants(new KvMachine().digest);
    const settings: ConsensusSettings = {
      tickMs: 50,
      heartbeatTicks: 2,
      electionTicks: 10,
      snapshotLogBytes: plan.pick([1_000, 4_000, 20_000]),
      logTailEntries: plan.pick([0, 5, 40]),
    };
    const cluster = this.#cluster = new SimCluster(
      {
        world,
        network: this.#network,
        invariants: this.#invariants,
        leaders: new LeaderWatch(settings),
        settings,
        bounds: drawBounds(plan),
        counts: this.#counts,
      },
      plan.pick([3, 3, 3, 4, 5, 5]),
      plan.pick([0, 0, 2]),
    );
    for (const node of cluster.nodes.values()) {
      node.clock.setRate(plan.between(0.8, 1.2));
      node.boot();
    }
    this.#clients = this.#startClients(plan);
    const gapMs = plan.pick([400, 1_000, 2_500]);
    this.#script = options.script ?? planFaults(plan, scriptMs, gapMs);
    this.#injector = new FaultInjector(
      world,
      this.#network,
      cluster,
      this.#script,
    );
    world.onEvent = (node) => cluster.nodes.get(node)?.observe();
  }

  /** Runs the cluster under faults. */
  async trouble(): Promise<void> {
    const world = this.#world;
    const { events } = this.#options;
    await world.run(() => this.#failed || world.events >= events);
    this.#healedMs = world.nowMs;
  }

  /** Ends all faults, and checks that the cluster recovers. */
  async recovery(): Promise<void> {
    if (!this.#failed) this.#injector.heal();
    const enough = this.#acked.count + acknowledgedAfter;
    await this.#until(
      "too few operations were answered",
      () => this.#acked.count >= enough,
    );
    for (const client of this.#clients) client.stop();
    await this.#until(
      "a client still waits",
      () => this.#clients.every(({ idle }) => idle),
    );
    await this.#until("the members differ", () => agree(this.#cluster));
    if (this.#failed) return;
    const verdict = checkHistory(this.#history);
    this.#verdict = verdict.kind;
    if (verdict.kind !== "linearizable") {
      this.#invariants.violate(describeVerdict(verdict));
    }
  }

  result(): SimulationResult {
    const invariants = this.#invariants;
    const world = this.#world;
    return {
      seed: this.#options.seed,
      violation: invariants.violation,
      verdict: this.#verdict,
      traceHash: world.traceHash,
      events: world.events,
      timeMs: world.nowMs,
      healedMs: this.#healedMs,
      script: this.#script.filter(({ atMs }) => atMs <= this.#healedMs),
      faults: this.#injector.counts,
      messagesLost: this.#network.lost,
      terms: invariants.terms,
      committed: invariants.committed,
      ...this.#counts,
      membershipChanges: this.#cluster.changes,
      operations: this.#history.filter(({ type }) => type === "invoke").length,
      acknowledged: this.#acked.count,
      history: this.#history,
    };
  }

  get #failed(): boolean {
    return this.#invariants.violation !== undefined;
  }

  #startClients(plan: Chance): SimClient[] {
    const cluster = this.#cluster;
    const site: ClientSite = {
      world: this.#world,
      network: this.#network,
      invariants: this.#invariants,
      nodes: () => cluster.ids,
      service: (id: number) => cluster.nodes.get(id)?.up,
      history: this.#history,
      acked: this.#acked,
    };
    const habits: ClientHabits = {
      keys: plan.pick([1, 3, 8]),
      pauseMs: plan.pick([20, 60, 200]),
      reads: plan.pick([0.2, 0.5]),
      large: plan.happens(0.1)
        ? { share: 0.02, bytes: plan.pick([70_000, 400_000]) }
        : { share: 0, bytes: 0 },
    };
    return Array.from(
      { length: plan.pick([3, 6, 12]) },
      (_, at) => new SimClient(at, site, habits),
    );
  }

  async #until(what: string, done: () => boolean): Promise<void> {
    const world = this.#world;
    const untilMs = world.nowMs + recoveryMs;
    await world.run(() => this.#failed || done() || world.nowMs > untilMs);
    if (!this.#failed && !done()) {
      this.#invariants.violate(`${recoveryMs} ms after healing ${what}`);
    }
  }
}

/** Half of the simulations have very small limits for data in flight. */
function drawBounds(plan: Chance): Partial<CoreBounds> {
  return plan.happens(0.5) ? {} : {
    maxBytesPerMessage: plan.pick([60, 300, 2_000]),
    maxInflightMessages: plan.pick([1, 3, 10]),
    maxCommittedBytesPerReady: plan.pick([100, 1_000]),
    maxUncommittedBytes: plan.pick([500, 5_000]),
  };
}

/** True if every member has applied all committed entries and has the same state. */
function agree(cluster: SimCluster): boolean {
  const leader = cluster.leader?.up;
  if (leader === undefined) return false;
  const { commit, voters, votersOutgoing, learners } = leader.metadata.status();
  if (votersOutgoing.length > 0) return false;
  return [...voters, ...learners].every((id) => {
    const node = cluster.nodes.get(id)?.up;
    return node !== undefined && node.metadata.appliedIndex === commit &&
      node.machine.digest === leader.machine.digest;
  });
}
