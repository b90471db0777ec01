/**
 * Runs the Raft core of a node. Messages, proposals, reads, ticks and finished writes are queued,
 * and processed in turns. A turn never waits, and two turns never overlap. The driver keeps the
 * order that makes Raft safe: it persists data before it sends messages that depend on it, and
 * applies entries before it answers.
 *
 * If the state is invalid or the disk fails, the node stops permanently and `failed` resolves.
 */
import type { Clock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { historyKey } from "../../../base/metadata_keys.ts";
import { membersOf } from "../raft/membership.ts";
import { RaftNode } from "../raft/node.ts";
import { waitsForPersist } from "../raft/message.ts";
import type { Message, Ready, SoftState, Status } from "../raft/types.ts";
import type { Random } from "../../../base/random.ts";
import type { Scheduler } from "../../../base/scheduler.ts";
import { decodeManifest } from "../store/manifest.ts";
import type { RaftStore } from "../store/store.ts";
import { Applier } from "./applier.ts";
import { type CoreBounds, coreBounds } from "./core_bounds.ts";
import { type DiskState, DiskWatch } from "./disk_watch.ts";
import { successorIn } from "./handover.ts";
import { Outbox } from "./outbox.ts";
import { Peers } from "./peers.ts";
import { PersistQueue, probeWrite, type Write } from "./persist_queue.ts";
import type { Replicated } from "./replicated.ts";
import { closed, OtherHistoryError, removed } from "./refusal.ts";
import { Requests } from "./requests.ts";
import type { ConsensusSettings } from "./settings.ts";
import { Suspicion } from "./suspicion.ts";
import { TermSteps } from "./term_steps.ts";
import type { RaftTransport, TransportEvents } from "./transport.ts";

/** Raft messages that wait to be processed. More are dropped, as on a bad network. */
const inboxMessagesMax = 20_000;
/** Raft messages processed before other work gets its turn. */
const inboxSliceMessages = 2_000;

/** The parts of a driver. */
export interface DriverParts<Event> {
  readonly store: RaftStore;
  /** Already restored from the snapshot in the store. */
  readonly replicated: Replicated<Event>;
  /** Creates the transport to the other nodes, which reports to `events`. */
  readonly connect: (events: TransportEvents) => RaftTransport;
  readonly settings: ConsensusSettings;
  /** Limits of the core. Tests use small ones. @default `coreBounds` */
  readonly bounds?: Partial<CoreBounds>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** A random number below 2^32 that identifies this start. */
  readonly run: number;
  /** Called for every applied command, in order. Must not throw. */
  readonly onApplied: (
    index: number,
    events: readonly Event[],
    replaced: boolean,
  ) => void;
  /** Called when a snapshot has replaced the state. Events up to `index` are not available. */
  readonly onRestored: (index: number) => void;
  /** Called when the role or the known leader changes. */
  readonly onRole: (role: SoftState) => void;
}

/** One running node. */
export class Driver<Event> implements TransportEvents {
  /** The requests of callers. */
  readonly requests: Requests;
  readonly termSteps: TermSteps;
  readonly #parts: DriverParts<Event>;
  readonly #node: RaftNode;
  readonly #outbox: Outbox;
  readonly #applier: Applier<Event>;
  readonly #writes: PersistQueue;
  readonly #disk: DiskWatch;
  readonly #peers = new Peers();
  readonly #suspicion: Suspicion;
  readonly #failed = Promise.withResolvers<Error>();
  #inbox: Message[] = [];
  readonly #reports: (() => void)[] = [];
  #role: SoftState = { lead: 0, role: "follower" };
  /** True if a leader was known at any time since the start. */
  #wasLed = false;
  #awake = false;
  #writing = false;
  #stopped: Error | undefined;
  /** Ticks until the node stops because it was removed from the cluster. */
  #ticksLeft = Infinity;
  #tickDue = false;
  #lastTickMs = 0;
  #cancelTick: (() => void) | undefined;
  #isOnlyMember = false;

  constructor(parts: DriverParts<Event>) {
    this.#parts = parts;
    const { store, settings, random } = parts;
    this.#writes = new PersistQueue(settings.electionTicks / 2);
    this.#disk = new DiskWatch(settings, store.view.lastIndex());
    this.termSteps = new TermSteps(settings.electionTicks, random);
    this.#node = new RaftNode({
      id: store.identity.nodeId,
      electionTicks: settings.electionTicks,
      heartbeatTicks: settings.heartbeatTicks,
      ...coreBounds,
      ...parts.bounds,
      preVote: true,
      checkQuorum: true,
      stepDownOnRemoval: true,
      batchesForLearners: true,
      asyncStorageWrites: true,
      termStep: () => this.#isOnlyMember ? 1 : this.termSteps.next(),
      random,
      storage: store.view,
    });
    const onMembers = (): void => this.#membersChanged();
    this.requests = new Requests(this.#node, parts, () => this.#wake());
    this.#applier = new Applier(
      this.#node,
      { ...parts, onMembers },
      this.requests.proposals,
    );
    this.#suspicion = new Suspicion(settings.electionTicks, random);
    this.#outbox = new Outbox(parts.connect(this), store, parts.scheduler);
    this.#membersChanged();
    const { voters, votersOutgoing } = this.#node.status();
    // A single voter does not need to wait for an election timeout.
    if (voters.length === 1 && votersOutgoing.length === 0) {
      this.#report(() => this.#node.campaign());
    }
  }

  /** Resolves with the reason if the node has failed. */
  get failed(): Promise<Error> {
    return this.#failed.promise;
  }

  get role(): SoftState {
    return this.#role;
  }

  /** True if the node has stopped, for any reason. */
  get stopped(): boolean {
    return this.#stopped !== undefined;
  }

  /** True if this node leads, and the cluster has no other member. */
  get leadsAlone(): boolean {
    return this.#isOnlyMember && this.#role.role === "leader" && !this.#stopped;
  }

  get term(): number {
    return this.#node.term;
  }

  /** Index of the last entry in the state. */
  get applied(): number {
    return this.#applier.applied;
  }

  get disk(): DiskState {
    return this.#disk;
  }

  status(): Status {
    return this.#node.status();
  }

  /** Queues messages of a peer. Returns false if the queue is full and they are dropped. */
  receive(messages: readonly Message[]): boolean {
    if (this.#inbox.length + messages.length > inboxMessagesMax) return false;
    for (const message of messages) this.#inbox.push(message);
    this.#wake();
    return true;
  }

  /**
   * Stores the address that a member has sent. `memberAt` is an index that this node may not have
   * applied yet.
   */
  learnPeer(nodeId: number, address: string, memberAt: number): void {
    if (!this.#peers.learn(nodeId, address, memberAt)) return;
    this.#report(() => this.#setPeers());
  }

  unreachable(nodeId: number, broken: boolean): void {
    this.#report(() => {
      this.#node.reportUnreachable(nodeId);
      if (broken && nodeId === this.#role.lead) this.#suspicion.raise();
    });
  }

  snapshotDone(nodeId: number, ok: boolean): void {
    this.#report(() => this.#node.reportSnapshot(nodeId, ok));
  }

  refused(nodeId: number, error: ConveyorError): void {
    if (error.metadata[historyKey]?.[0] === "lost" && this.#role.lead === 0) {
      return this.fail(new OtherHistoryError(nodeId));
    }
    const isFinal =
      // The disk lost acknowledged data, or the node was removed. No peer will admit it again.
      error.code === Code.DataLoss ||
      error.code === Code.FailedPrecondition ||
      // Another store has this node's id. If this node has had a leader, the peer is wrong.
      error.code === Code.AlreadyExists && !this.#wasLed;
    if (isFinal) this.fail(error);
  }

  /** Gives `work` the core in the next turn. */
  withCore(work: (node: RaftNode) => void): void {
    this.#report(() => work(this.#node));
  }

  /** Stops the node at once. Waiting requests fail. A running write is still finished. */
  async close(): Promise<void> {
    if (!this.#stopped) this.#stop(closed());
    await this.#outbox.close();
  }

  /** Stops the node permanently, because it cannot continue safely. */
  fail(error: unknown): void {
    if (this.#stopped) return;
    const reason = error instanceof Error ? error : new Error(String(error));
    if (!(reason instanceof OtherHistoryError)) {
      log.error("Node failed: it cannot continue safely", { error: reason });
    }
    this.#stop(
      new ConveyorError(
        Code.Unavailable,
        `Cannot continue: this node has stopped: ${reason.message}`,
        { cause: reason },
      ),
    );
    this.#failed.resolve(reason);
  }

  #report(report: () => void): void {
    this.#reports.push(report);
    this.#wake();
  }

  #wake(): void {
    if (this.#awake || this.#stopped) return;
    this.#awake = true;
    this.#parts.scheduler.soon(() => this.#turn());
  }

  #turn(): void {
    this.#awake = false;
    if (this.#stopped) return;
    try {
      // Messages come first. After a long pause they show whether the cluster has a new leader.
      this.#stepInbox();
      for (const report of this.#reports.splice(0)) report();
      this.requests.step();
      this.#stepTick();
      this.#processReady();
      if (this.#applier.slice()) this.#wake();
      this.requests.applied(this.#applier.applied);
      // Only a turn applies entries and answers reads, and a single node has no tick that would bring one.
      if (this.#node.hasReady()) this.#wake();
      this.#processReady();
      this.#applier.saveSnapshot((error) => this.fail(error));
    } catch (error) {
      this.fail(error);
    }
  }

  #stepInbox(): void {
    const messages = this.#inbox.splice(0, inboxSliceMessages);
    for (const message of this.#disk.isHung ? [] : messages) {
      this.#disk.received(message);
      this.#node.step(message);
    }
    if (this.#inbox.length > 0) this.#wake();
  }

  #stepTick(): void {
    if (!this.#tickDue) return;
    this.#tickDue = false;
    const { settings, clock } = this.#parts;
    const nowMs = clock.monotonicMs();
    const pausedTicks = (nowMs - this.#lastTickMs) / settings.tickMs;
    this.#lastTickMs = nowMs;
    // If a leader was suspended for longer than an election timeout, it must be elected again. Two
    // quorum checks run at once, and the second one finds no answers since the first.
    const ticks = this.#role.role === "leader" &&
        pausedTicks > settings.electionTicks
      ? 2 * settings.electionTicks
      : 1;
    if (this.#role.lead !== 0 || this.#disk.takeElectionTick()) {
      for (let tick = 0; tick < ticks; tick++) this.#node.tick();
    }
    this.#watchDisk();
    this.requests.tick();
    this.#writes.tick();
    this.termSteps.tick(this.#role.lead !== 0);
    if (--this.#ticksLeft <= 0) {
      throw removed(this.#parts.store.identity.nodeId);
    }
    const suspicion = this.#suspicion.tick(this.#node.status());
    if (suspicion === "forget") this.#node.forgetLeader();
    if (suspicion === "campaign") this.#node.campaign();
  }

  #watchDisk(): void {
    this.#disk.tick();
    if (this.#disk.needsProbe && !this.#writing) this.#begin(probeWrite);
    // The answer reaches the watch in a Ready, and a failed read is repeated.
    if (this.#disk.takeRead()) this.requests.read(true).catch(() => {});
    if (this.#role.role !== "leader" || !this.#disk.takeHandover()) return;
    const successor = successorIn(this.#node.status());
    if (successor === undefined) return;
    log.warn("Handing the lead over: the disk of this router is slow", {
      successor,
    });
    this.requests.transferLeader(successor);
  }

  /** Processes the output of the core until there is none left. */
  #processReady(): void {
    do {
      if (this.#node.hasReady()) this.#take(this.#node.ready());
      // Runs without new output too: writes may have queued while the disk was busy.
      this.#write();
    } while (this.#node.hasReady());
  }

  #take(ready: Ready): void {
    if (ready.softState) this.#changeRole(ready.softState);
    const leaving = ready.messages.filter((each) => !waitsForPersist(each));
    this.#outbox.send(this.#disk.marked(leaving));
    this.#disk.follow(ready);
    this.requests.confirmed(ready.readStates);
    this.#applier.push(ready.committedEntries);
    this.#writes.push(ready);
    if (leaving.some(({ entries }) => entries.length > 0)) this.#holdWrites();
  }

  /**
   * Delays the disk write until the entries of this turn are sent. Followers then write at the same
   * time, and clients wait less.
   */
  #holdWrites(): void {
    if (this.#writing) return;
    this.#writing = true;
    this.#parts.scheduler.soon(() => {
      this.#writing = false;
      this.#turn();
    });
  }

  #write(): void {
    if (this.#writing) return;
    for (let write = this.#writes.take(); write; write = this.#writes.take()) {
      if (write.needed) return this.#begin(write);
      this.#durable(write);
    }
  }

  #begin(write: Write): void {
    this.#writing = true;
    this.#disk.writeBegan(write.entries.length > 0);
    this.#armTick();
    this.#persist(write).catch((error) => this.fail(error));
  }

  async #persist(write: Write): Promise<void> {
    const { store, replicated, onRestored } = this.#parts;
    const { hardState, entries, snapshot } = write;
    const manifest = snapshot && decodeManifest(snapshot.data);
    await store.persist({ hardState, entries, snapshot: manifest });
    this.#disk.writeEnded();
    if (snapshot !== undefined && manifest !== undefined) {
      // The state is restored chunk by chunk, so that heartbeats are answered in between.
      const install = await replicated.restoring(store.readSnapshot(manifest));
      if (this.#stopped) return;
      install();
      this.#applier.restored(snapshot);
      this.#membersChanged();
      onRestored(snapshot.index);
    }
    this.#writing = false;
    if (this.#stopped) return;
    this.#durable(write);
    // The acks are sent before the next turn.
    this.#wake();
  }

  #durable({ job, held }: Write): void {
    this.#node.durable(job);
    this.#outbox.send(held);
  }

  #changeRole(role: SoftState): void {
    this.#role = role;
    this.#armTick();
    this.#wasLed ||= role.lead !== 0;
    this.requests.roleChanged(role);
    if (role.lead !== 0 || role.role === "leader") this.#wake();
    this.#parts.onRole(role);
  }

  #membersChanged(): void {
    this.#setPeers();
    const { replicated, store, settings } = this.#parts;
    const { nodeId } = store.identity, own = replicated.members.get(nodeId);
    const members = membersOf(this.#node.status());
    this.#isOnlyMember = members.length === 1 && members[0] === nodeId;
    this.#armTick();
    // During a joint membership, a removed node still has a vote.
    if (!own?.removed || members.includes(nodeId)) return;
    // The node stops a little later, so that a leader can still send its last messages, and answer
    // the request that removed it.
    this.#ticksLeft = Math.min(this.#ticksLeft, 2 * settings.heartbeatTicks);
  }

  #setPeers(): void {
    this.#outbox.setPeers(
      this.#peers.at(
        this.#applier.applied,
        this.#node.status(),
        this.#parts.replicated.members,
      ),
    );
  }

  /** A leader without other members has no timeouts to watch, so it ticks only to time its disk. */
  #armTick(): void {
    if (this.#cancelTick || this.#stopped) return;
    if (this.leadsAlone && !this.#disk.needsTicks) return;
    const { scheduler, settings, clock } = this.#parts;
    if (!this.#tickDue) this.#lastTickMs = clock.monotonicMs();
    this.#cancelTick = scheduler.after(settings.tickMs, () => {
      this.#tickDue = true;
      this.#cancelTick = undefined;
      this.#armTick();
      this.#wake();
    });
  }

  #stop(reason: Error): void {
    this.#stopped = reason;
    this.#cancelTick?.();
    this.requests.stop(reason);
  }
}
