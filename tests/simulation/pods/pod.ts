/**
 * A simulated pod: an address, a volume that can be exchanged, and a process with the real arrival,
 * presence, steward, driver and store. It starts again after an exit.
 */
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { pause } from "../../../lib/base/pause.ts";
import { MetadataNode } from "../../../lib/core/cluster/consensus/metadata_node.ts";
import { PeerGate } from "../../../lib/core/cluster/consensus/peer_gate.ts";
import { OtherHistoryError } from "../../../lib/core/cluster/consensus/refusal.ts";
import { Replicated } from "../../../lib/core/cluster/consensus/replicated.ts";
import {
  emptyStore,
  openStore,
} from "../../../lib/core/cluster/store/open_store.ts";
import type { NodeIdentity } from "../../../lib/core/cluster/store/store.ts";
import { foundingHandlers } from "../../../lib/router/handlers/cluster/founding_handler.ts";
import { Arrival } from "../../../lib/router/members/arrival.ts";
import { isShutOut } from "../../../lib/router/members/find_cluster.ts";
import type { Seat } from "../../../lib/router/members/greeting.ts";
import { Presence } from "../../../lib/router/members/presence.ts";
import {
  firstState,
  joinedAs,
  type Membership,
} from "../../../lib/router/members/membership.ts";
import {
  type KvChange,
  KvMachine,
} from "../../fixtures/consensus/kv_machine.ts";
import { SimDisk } from "../disk.ts";
import { Process, SimClock } from "../process.ts";
import type { Reachable } from "../sim_transport.ts";
import {
  addressOf,
  clusterNodeOf,
  foundingPort,
  type Listener,
  podLeader,
} from "./pod_network.ts";
import { PodTransport } from "./pod_transport.ts";
import type { Site } from "./site.ts";

export class Volume {
  /** The store on it. Undefined while it has none. */
  store:
    | { readonly identity: NodeIdentity; readonly disk: SimDisk }
    | undefined;
  /** True from the loss of its history until its store is emptied. */
  hasLost = false;

  copy(): Volume {
    const copy = new Volume(), { store } = this;
    copy.store = store &&
      { ...store, disk: store.disk.copy(store.identity.nodeId) };
    return copy;
  }
}

/** A router that is a member. */
export interface Up extends Reachable {
  readonly identity: NodeIdentity;
  readonly node: MetadataNode<KvChange>;
  readonly gate: PeerGate;
  readonly machine: KvMachine;
  readonly sinceMs: number;
  /** True once it takes writes. */
  isReady: boolean;
}

const restartMs = 500;

export class Pod {
  readonly number: number;
  readonly #site: Site;
  volume: Volume = new Volume();
  process: Process | undefined;
  listener: Listener | undefined;
  up: Up | undefined;
  /** The pods that it names as founders, if they are not those of the site. */
  founders: readonly Pod[] | undefined;

  constructor(site: Site, number: number) {
    this.#site = site;
    this.number = number;
  }

  /** Starts the pod, unless it runs. */
  start(wasShutOut = false): void {
    if (this.process) return;
    const { world } = this.#site;
    const process = new Process(world, this.number, new SimClock(world));
    this.process = process;
    const ended = (reason: unknown): void => {
      if (!process.alive) return;
      const wasReady = this.up?.isReady;
      this.volume.hasLost = reason instanceof OtherHistoryError;
      if (this.volume.hasLost) this.#site.losesHistory(this);
      else if (!isShutOut(reason)) {
        this.#site.violate(`a router fails: ${reason}`);
      }
      this.kill();
      if (wasReady) world.after(restartMs, this.number, () => this.start());
      else this.start(isShutOut(reason));
    };
    this.#run(process, wasShutOut, ended).catch(ended);
  }

  kill(): void {
    this.process?.kill();
    this.process = this.listener = this.up = undefined;
  }

  #seat(process: Process): Seat {
    const site = this.#site;
    return {
      address: addressOf(this.number),
      founders: (this.founders ?? site.founders).map(({ number }) =>
        addressOf(number)
      ),
      run: site.newName(),
      electionMs: site.settings.electionTicks * site.settings.tickMs,
      port: foundingPort(site, process),
      timers: process.scheduler,
    };
  }

  async #arrive(process: Process, wasShutOut: boolean): Promise<Membership> {
    const seat = this.#seat(process),
      arrival = new Arrival(seat, 0, wasShutOut);
    this.listener = { process, greet: (request) => arrival.greet(request) };
    const joined = await arrival.find(new AbortController().signal, () => {});
    this.listener = this.volume.store = undefined;
    if (joined) {
      const { clusterId, nodeId, nodes } = joined;
      return joinedAs({ clusterId, nodeId: Number(nodeId) }, nodes);
    }
    this.#site.founds();
    const member = { id: 1, address: seat.address, removed: false };
    return {
      identity: { clusterId: this.#site.newName(), nodeId: 1 },
      first: {
        ...firstState([member]),
        chunks: new Replicated(new KvMachine(), [member]).snapshot(),
      },
    };
  }

  async #run(
    process: Process,
    wasShutOut: boolean,
    fail: (reason: unknown) => void,
  ): Promise<void> {
    const site = this.#site, { world, settings } = site, { volume } = this;
    const membership = volume.store && !wasShutOut
      ? { identity: volume.store.identity }
      : await this.#arrive(process, wasShutOut);
    const { identity } = membership, { scheduler } = process;
    const disk = volume.store?.disk ?? new SimDisk(world, this.number);
    if (volume.hasLost) await emptyStore(disk.open(process));
    volume.hasLost = false;
    const store = await openStore(disk.open(process), {
      ...membership,
      scheduler,
    });
    if (!volume.store) site.isNamed(identity);
    volume.store = { identity, disk };
    const machine = new KvMachine();
    let gate!: PeerGate;
    const node: MetadataNode<KvChange> = await MetadataNode.start<KvChange>({
      ...membership,
      store,
      machine,
      settings,
      scheduler,
      connect: (events, port) =>
        new PodTransport(site, process, events, gate = new PeerGate(port)),
      leader: podLeader(site, process),
      clock: process.clock.clock,
      random: world.chance(site.newName()).next,
    });
    node.failed.then(fail);
    const { metadata, peer } = node;
    peer.history.onFork = (nodeId) => gate.expel(nodeId);
    peer.history.onOtherHistory = (what) => site.alerts(what);
    const presence = new Presence({
      metadata,
      identity,
      fail,
      removeAfterMs: site.removeAfterMs,
      seatOf: () => this.#seat(process),
      keptBy: (nodeId) => site.keepers.has(nodeId) ? "letters" : undefined,
      isNew: () => machine.get("writes") === null,
      letters: () => ({
        vacate: (nodeId) => Promise.resolve(site.isReplaced(nodeId)),
        removed: () => Promise.resolve(),
      }),
    });
    const handlers = foundingHandlers(presence, metadata, {
      storeOf: () => "",
    });
    this.listener = {
      process,
      greet: () => presence.greet(),
      join: async (request, signal) => {
        const context = { signal, metadata: {}, peer: "" };
        const { clusterId = "", nodeId = 0n, nodes = [] } = await handlers.join(
          request,
          context,
        );
        return { clusterId, nodeId, nodes: nodes.map(clusterNodeOf) };
      },
    };
    const up: Up = this.up = {
      ...{ process, identity, node, gate, machine, peer, heard: new Map() },
      propose: (_leader, requestId, command, signal, levels) =>
        metadata.propose(command, { requestId, signal, levels }),
      sinceMs: world.nowMs,
      isReady: false,
    };
    presence.start();
    while (await metadata.read().then(() => false, waits)) {
      await pause(200, undefined, scheduler);
    }
    await presence.seated(new AbortController().signal);
    up.isReady = true;
  }
}

function waits(error: unknown): boolean {
  if (!(error instanceof ConveyorError)) throw error;
  return [Code.Unavailable, Code.DeadlineExceeded].includes(error.code);
}
