/**
 * Runs the replicated metadata of one node. It restores the state from an open store, and starts
 * and stops the driver. A leader transfers its lead before it stops, because that interrupts the
 * cluster least.
 */
import { type Clock, systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { type Random, systemRandom } from "../../../base/random.ts";
import { type Scheduler, systemScheduler } from "../../../base/scheduler.ts";
import { SteadyClock } from "../../../base/steady_clock.ts";
import { decodeManifest } from "../store/manifest.ts";
import type { RaftStore } from "../store/store.ts";
import type { CoreBounds } from "./core_bounds.ts";
import { Driver } from "./driver.ts";
import { RequestIds } from "./envelope.ts";
import { EventLog } from "./event_log.ts";
import { type LeaderPort, Metadata } from "./metadata.ts";
import type { Member } from "./members.ts";
import { RaftPeer } from "./raft_peer.ts";
import { Replicated } from "./replicated.ts";
import type { ConsensusSettings } from "./settings.ts";
import type { StateMachine } from "./state_machine.ts";
import type { GatePort, RaftTransport, TransportEvents } from "./transport.ts";

/** The parts of a node. The caller closes the store and the leader port. */
export interface MetadataNodeParts<Event> {
  readonly store: RaftStore;
  /** A new machine. The content of the store replaces its state. */
  readonly machine: StateMachine<Event>;
  /**
   * Creates the transport to the other nodes. `gate` identifies this node, and decides which peers
   * are admitted.
   */
  readonly connect: (
    events: TransportEvents,
    gate: GatePort,
  ) => RaftTransport;
  readonly leader: LeaderPort;
  readonly settings: ConsensusSettings;
  /** Limits of the core. Tests use small ones. @default `coreBounds` */
  readonly bounds?: Partial<CoreBounds>;
  /**
   * Members that an existing member has sent to a joining node. The node must answer them before
   * its log contains them.
   * @default none
   */
  readonly members?: readonly Member[];
  /** @default the clock of the machine */
  readonly clock?: Clock;
  /** @default the event loop */
  readonly scheduler?: Scheduler;
  /** @default the random numbers of the machine */
  readonly random?: Random;
}

/** One running node. */
export class MetadataNode<Event> implements AsyncDisposable {
  readonly metadata: Metadata<Event>;
  /** Serves the connections of the other nodes. */
  readonly peer: RaftPeer<Event>;
  readonly #driver: Driver<Event>;
  readonly #events: EventLog<Event>;
  #closing: Promise<void> | undefined;

  private constructor(
    driver: Driver<Event>,
    metadata: Metadata<Event>,
    events: EventLog<Event>,
    peer: RaftPeer<Event>,
  ) {
    this.#driver = driver;
    this.metadata = metadata;
    this.#events = events;
    this.peer = peer;
  }

  /** Restores the state from the store and starts the node. */
  static async start<Event>(
    parts: MetadataNodeParts<Event>,
  ): Promise<MetadataNode<Event>> {
    const {
      store,
      machine,
      // Times in the log never decrease, so a time from a fast clock would stay.
      clock = new SteadyClock(systemClock),
      scheduler = systemScheduler,
      random = systemRandom,
    } = parts;
    const replicated = new Replicated(machine, parts.members);
    const snapshot = store.view.snapshot();
    if (snapshot !== undefined && snapshot.index > 0) {
      const manifest = decodeManifest(snapshot.data);
      const install = await replicated.restoring(store.readSnapshot(manifest));
      install();
    }
    const events = new EventLog<Event>(store.view.initialState().applied);
    const run = store.incarnation + Math.floor(random() * 2 ** 31);
    const driver: Driver<Event> = new Driver({
      ...parts,
      replicated,
      clock,
      scheduler,
      random,
      run,
      connect: (events) =>
        parts.connect(events, {
          nodeInfo: () => peer.nodeInfo(),
          screen: (hello) => peer.screen(hello),
          admit: (hello, claims) => peer.admit(hello, claims),
        }),
      onApplied: (index, applied, replaced) => {
        if (replaced) events.restart(index);
        else events.append(index, applied);
        metadata.applied(index);
      },
      onRestored: (index) => {
        events.restart(index);
        metadata.applied(index);
      },
      onRole: (role) => metadata.roleChanged(role),
    });
    const metadata: Metadata<Event> = new Metadata({
      ...parts,
      driver,
      replicated,
      events,
      requestIds: new RequestIds(store.identity.nodeId, run),
      clock,
      scheduler,
    });
    driver.failed.then(() => metadata.stopped());
    const peer: RaftPeer<Event> = new RaftPeer({
      ...parts,
      driver,
      replicated,
      clock,
      run,
    });
    return new MetadataNode(driver, metadata, events, peer);
  }

  /** Resolves with the reason if the node has failed. */
  get failed(): Promise<Error> {
    return this.#driver.failed;
  }

  /** Transfers the lead if this node has it, then stops. Idempotent. */
  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  /** Stops at once, as in a crash. Only a running write is still finished. */
  async abandon(): Promise<void> {
    this.#events.close(
      new ConveyorError(
        Code.Unavailable,
        "Cannot continue the watch: this node is closing",
      ),
    );
    const closed = this.#driver.close();
    this.metadata.stopped();
    await closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    await this.metadata.leave();
    await this.abandon();
  }
}
