/**
 * One node of a simulated cluster: a disk, a clock, and the current process with the real store, core and
 * driver.
 */
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import type { CoreBounds } from "../../lib/core/cluster/consensus/core_bounds.ts";
import type { Member } from "../../lib/core/cluster/consensus/members.ts";
import type { LeaderPort } from "../../lib/core/cluster/consensus/metadata.ts";
import { MetadataNode } from "../../lib/core/cluster/consensus/metadata_node.ts";
import type { ConsensusSettings } from "../../lib/core/cluster/consensus/settings.ts";
import type { Hello } from "../../lib/core/cluster/consensus/transport.ts";
import type {
  Message,
  StorageView,
} from "../../lib/core/cluster/raft/types.ts";
import { openStore } from "../../lib/core/cluster/store/open_store.ts";
import { StorageError } from "../../lib/core/cluster/store/storage_error.ts";
import type { FirstSnapshot } from "../../lib/core/cluster/store/store.ts";
import type { KvChange } from "../fixtures/consensus/kv_machine.ts";
import { SimDisk } from "./disk.ts";
import type { Invariants } from "./invariants.ts";
import type { LeaderWatch } from "./leader_watch.ts";
import type { Network } from "./network.ts";
import { Process, SimClock } from "./process.ts";
import { brokenPromise } from "./promises.ts";
import {
  type Directory,
  type Reachable,
  simLeader,
  SimTransport,
} from "./sim_transport.ts";
import { WatchedMachine } from "./watched_machine.ts";
import { type StoreCounts, WatchedStore } from "./watched_store.ts";
import type { World } from "./world.ts";

/** What all nodes of a cluster share. */
export interface SimSite {
  readonly world: World;
  readonly network: Network;
  readonly directory: Directory;
  readonly invariants: Invariants;
  readonly leaders: LeaderWatch;
  readonly settings: ConsensusSettings;
  readonly bounds: Partial<CoreBounds>;
  readonly counts: StoreCounts;
}

/** How a node starts. */
export interface SimStart {
  /** The first content of its disk, or undefined if the node joins. */
  readonly first: FirstSnapshot | undefined;
  readonly members: readonly Member[];
}

/** A node that has started. */
interface Up extends Reachable {
  readonly metadata: MetadataNode<KvChange>["metadata"];
  readonly node: MetadataNode<KvChange>;
  readonly machine: WatchedMachine;
}

/** The delay before a node that stopped by itself restarts. */
const restartMs = 500;

export class SimNode {
  readonly id: number;
  readonly disk: SimDisk;
  readonly clock: SimClock;
  readonly #site: SimSite;
  readonly #start: SimStart;
  #process: Process | undefined;
  /** An earlier process on the same disk that still runs. */
  #twin: Process | undefined;
  #twinUp: Up | undefined;
  #up: Up | undefined;
  #incarnation = 0;
  #retired = false;

  constructor(id: number, site: SimSite, start: SimStart) {
    this.id = id;
    this.#site = site;
    this.#start = start;
    this.disk = new SimDisk(site.world, id);
    this.clock = new SimClock(site.world);
  }

  /** The node, if it runs and is not suspended. */
  get up(): Up | undefined {
    return this.#up?.process.alive ? this.#up : undefined;
  }

  get process(): Process | undefined {
    return this.#process?.alive ? this.#process : undefined;
  }

  /** True if the node was ended for good. */
  get retired(): boolean {
    return this.#retired;
  }

  /** Starts the node. It replaces a running process. */
  boot(): void {
    if (this.#retired) return;
    this.#process?.kill();
    this.#up = undefined;
    const process = new Process(this.#site.world, this.id, this.clock);
    this.#process = process;
    this.#run(process).catch((error) => this.#ended(process, error));
  }

  /**
   * Starts a second process on the disk. The first one keeps running, without contact to others, until the
   * disk stops it.
   */
  bootTwin(): void {
    this.#twin?.kill();
    this.#twin = this.#process;
    this.#twinUp = this.#up;
    this.#process = undefined;
    this.#site.invariants.twinned(this.id);
    this.boot();
  }

  /** Crashes the process. */
  crash(): void {
    this.#twin?.kill();
    this.#process?.kill();
    this.#up = undefined;
  }

  /** Ends the node for good. */
  retire(): void {
    this.#retired = true;
    this.crash();
  }

  /** Passes its status to the invariants. */
  observe(): void {
    const { invariants, leaders, world } = this.#site;
    const twin = this.#twinUp;
    // The first process may keep its lead until it learns that another one has taken over its disk.
    if (twin?.process.alive && !twin.process.paused) {
      invariants.observed(
        -this.id,
        twin.metadata.status(),
        twin.machine.digest,
      );
    }
    const { up } = this;
    if (up === undefined) return;
    const status = up.metadata.status();
    invariants.observed(this.id, status, up.machine.digest);
    const { runsSinceMs, paused } = up.process;
    if (paused) return;
    const wrong = leaders.observed(this.id, status, world.nowMs, runsSinceMs);
    if (wrong !== undefined) invariants.violate(wrong);
  }

  async #run(process: Process): Promise<void> {
    const { world, network, directory, invariants, settings, bounds, counts } =
      this.#site;
    const { id } = this;
    const opened = await openStore(this.disk.open(process), {
      identity: { clusterId: "simulation", nodeId: id },
      ...(this.#start.first ? { first: this.#start.first } : {}),
      place: `disk ${id}`,
      incarnationSeen: this.#incarnation,
      scheduler: process.scheduler,
    });
    // The process may have been suspended, and learns only now that its disk is open.
    const twin = process !== this.#process;
    const store = new WatchedStore(opened, twin ? -id : id, invariants, counts);
    this.#incarnation = Math.max(this.#incarnation, store.incarnation);
    const machine = new WatchedMachine(id, invariants);
    const node: MetadataNode<KvChange> = await MetadataNode.start<KvChange>({
      store,
      machine,
      connect: (events, { nodeInfo }) =>
        new SimTransport(
          world,
          network,
          directory,
          process,
          events,
          nodeInfo,
          (messages) => this.#sent(store.view, messages),
        ),
      leader: simLeader(network, directory, process),
      members: this.#start.members,
      settings,
      bounds,
      clock: process.clock.clock,
      scheduler: process.scheduler,
      random: world.chance(`node ${id} run ${store.incarnation}`).next,
    });
    const propose: LeaderPort["propose"] = (
      _leader,
      requestId,
      command,
      signal,
      levels,
    ) => node.metadata.propose(command, { requestId, signal, levels });
    const heard = new Map<number, Hello>();
    const { metadata, peer } = node;
    const up = { process, node, metadata, machine, peer, propose, heard };
    if (process === this.#process) this.#up = up;
    else this.#twinUp = up;
    this.#ended(process, await node.failed);
  }

  #sent(view: StorageView, messages: readonly Message[]): void {
    const { invariants, leaders, world } = this.#site;
    leaders.sent(this.id, world.nowMs);
    for (const message of messages) {
      const broken = brokenPromise(view, message);
      if (broken !== undefined) invariants.violate(broken);
    }
  }

  /** A process has stopped by itself. Only its disk or its removal may cause that. */
  #ended(process: Process, reason: unknown): void {
    if (!process.alive) return;
    const { world, invariants, directory } = this.#site;
    // A leader that was removed may be the only node that knows of it.
    const removed = directory.isRemoved(this.id);
    process.kill();
    if (removed && directory.maySpare(this.id)) return this.retire();
    const ofDisk = reason instanceof StorageError &&
      (reason.fault === "writeFailed" || reason.fault === "fenced" ||
        // Its data may be gone if another process has taken over its disk.
        process === this.#twin);
    const ofRemoval = removed && reason instanceof ConveyorError &&
      reason.code === Code.FailedPrecondition;
    if (!ofDisk && !ofRemoval) {
      invariants.violate(`node ${this.id} stopped: ${describe(reason)}`);
    }
    world.after(restartMs, this.id, () => {
      if (this.#process === process) this.boot();
    });
  }
}

function describe(reason: unknown): string {
  return reason instanceof Error
    ? `${reason.name}: ${reason.message}`
    : String(reason);
}
