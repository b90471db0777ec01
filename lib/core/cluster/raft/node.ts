/**
 * A node of a Raft group. All calls are synchronous and never wait. `tick` passes time, `step`
 * takes the messages of the network, and `durable` and `applied` report the progress of the disk
 * and the state machine.
 *
 * The embedder must follow these rules. One owner calls the node, and never from inside another
 * call. Whenever `hasReady()` is true, it takes `ready()` and does this, in this order:
 *
 * 1. Send the messages for which `waitsForPersist` is false.
 * 2. Write `snapshot`, `hardState` and `entries` as one atomic unit. Entries replace stored entries
 *    from the first one's index on. Write jobs in the order of their numbers. Several jobs can be
 *    one write. A failed write is fatal: do not call the node again.
 * 3. If there is a `snapshot`, load the state machine from it. Skip the entries of earlier Readys
 *    that are not applied yet, because the snapshot contains them.
 * 4. Call `durable(job)` for each job, or once for the last of several. Call it even if there was
 *    nothing to write. The storage view must show the effect by then. Then send the messages that
 *    waited, in their order. Only now does the node's own vote or ack count.
 * 5. Apply `committedEntries` in order. Call `applyConfChange` for each entry that decodes to a
 *    membership change, with node ids 0 to reject the change. Call `applied(index)` after the state
 *    machine has applied an index, in as many steps as needed. Serve the `readStates` whose index
 *    is applied. Answer clients after this.
 *
 * `advance(ready)` makes the calls `durable` and `applied` of steps 4 and 5 at once, for embedders
 * that do all steps in one go. With `asyncStorageWrites`, the next Ready can be taken while earlier
 * jobs are open, and committed entries are already durable. Without it, only one Ready is open at a
 * time. Its committed entries can be among its own `entries`, so apply them after step 2.
 *
 * Call `reportSnapshot` with the outcome of every MsgSnap, and `reportUnreachable` after a broken
 * connection. A member that waits for a snapshot gets no other message until one of these calls, or
 * until its ack arrives. All other messages can be lost, repeated and reordered.
 *
 * A new group starts from a snapshot that contains its first members. The snapshot has the same
 * index (such as 1) and term on each of them. So a node that joins later receives this snapshot and
 * learns the members from it. A node that joins starts from empty storage. Before the leader
 * compacts its log, its storage must have a snapshot up to that index.
 *
 * Buffers: the core copies every byte array that it keeps. Entries, contexts, snapshots and arrays
 * that it returns are never changed again, by either side, and can be kept. Small entries share a
 * buffer with their neighbours in the log. So a state machine that keeps a few bytes for a long
 * time must copy them.
 */
import { invariant } from "../../../base/invariant.ts";
import type {
  ConfChange,
  Config,
  ConfState,
  Entry,
  HardState,
  Message,
  Ready,
  Refusal,
  SoftState,
  Status,
} from "./types.ts";
import { encodeConfChange } from "./conf_change.ts";
import { checkConfig } from "./config.ts";
import { Core } from "./core.ts";
import { startElection } from "./election.ts";
import { JobQueue } from "./job_queue.ts";
import { draft, isForwarded, isResponse, isWellFormed } from "./message.ts";
import { brokenRule } from "./membership.ts";
import { maybeAutoLeave } from "./proposal.ts";
import { reconfigure } from "./reconfigure.ts";
import { step, tick } from "./step.ts";

export class RaftNode {
  readonly #core: Core;
  readonly #jobs: JobQueue;
  readonly #overlapping: boolean;
  #softState: SoftState;
  #hardState: HardState;

  /**
   * Starts from the content of the storage. Throws a ConveyorError (InvalidArgument) for a bad
   * option.
   */
  constructor(config: Config) {
    checkConfig(config);
    this.#core = new Core(config);
    this.#jobs = new JobQueue(this.#core);
    this.#overlapping = config.asyncStorageWrites;
    this.#softState = this.#core.softState();
    this.#hardState = this.#core.hardState();
  }

  /** Advances time by one tick. This drives elections, heartbeats and the check of the quorum. */
  tick(): void {
    tick(this.#core);
  }

  /** Handles a message of a peer. */
  step(message: Message): Refusal | undefined {
    const { type, from, snapshot } = message;
    if (!isWellFormed(message)) return "malformed";
    if (snapshot && brokenRule(snapshot.confState)) return "malformed";
    // Messages of a node to itself never come over the network.
    if (from === this.#core.id && !isForwarded(type)) return "malformed";
    const known = this.#core.tracker.get(from) !== undefined;
    if (!known && isResponse(type)) return "unknownPeer";
    return step(this.#core, message);
  }

  /** Starts an election now, with a pre-vote if one is configured. */
  campaign(): Refusal | undefined {
    const { preVote } = this.#core.config;
    return startElection(this.#core, preVote ? "preElection" : "election");
  }

  /** Proposes entries, here or at the leader. Either all of them are accepted or none. */
  propose(data: readonly Uint8Array[]): Refusal | undefined {
    if (data.length === 0) return undefined;
    return this.#propose(
      data.map((bytes) => ({ term: 0, index: 0, type: "normal", data: bytes })),
    );
  }

  /** Proposes a membership change, here or at the leader. */
  proposeConfChange(change: ConfChange): Refusal | undefined {
    const { type, data } = encodeConfChange(change);
    return this.#propose([{ term: 0, index: 0, type, data }]);
  }

  /** Applies a committed membership change, and returns the new membership. */
  applyConfChange(change: ConfChange): ConfState {
    return reconfigure(this.#core, change);
  }

  /**
   * Asks for the index that a linearizable read must see. The answer is a ReadState with the same
   * `context`.
   */
  readIndex(context: Uint8Array): Refusal | undefined {
    const request = draft("MsgReadIndex", this.#core.id, 0, 0);
    request.context = context;
    return step(this.#core, request);
  }

  /** Transfers the lead to a voter. The transfer is cancelled after an election timeout. */
  transferLeader(id: number): Refusal | undefined {
    return step(
      this.#core,
      draft("MsgTransferLeader", id, 0, this.#core.term),
    );
  }

  /** Makes a learner ask for its next entries now, by the answer that a heartbeat would get. */
  catchUp(): void {
    const core = this.#core;
    if (core.lead === 0 || core.tracker.isVoter(core.id)) return;
    core.emit("MsgHeartbeatResp", core.lead);
  }

  /** Makes a follower forget its leader, so that it can vote for another node. */
  forgetLeader(): void {
    if (this.#core.role === "follower") this.#core.lead = 0;
  }

  /** Reports that messages to `id` are being lost. */
  reportUnreachable(id: number): void {
    const progress = this.#core.tracker.get(id);
    if (this.#core.role !== "leader" || !progress) return;
    progress.lost = true;
    // If the window is lost, every append after the first one is wasted.
    if (progress.state === "replicate") progress.becomeProbe();
  }

  /** Reports that `id` may have lost entries that it has acknowledged. */
  reportOlderLog(id: number): void {
    if (this.#core.role === "leader") this.#core.tracker.get(id)?.forgetAcks();
  }

  /** Reports whether the snapshot to `id` arrived. */
  reportSnapshot(id: number, ok: boolean): void {
    const progress = this.#core.tracker.get(id);
    if (this.#core.role !== "leader" || progress?.state !== "snapshot") return;
    if (ok) progress.becomeProbe();
    else progress.snapshotFailed();
    // Sending resumes when the member acks the snapshot or answers a heartbeat.
    progress.pause();
  }

  /** True if there is work to take. */
  hasReady(): boolean {
    const { log, messages, answers, readStates } = this.#core;
    return messages.length > 0 || answers.length > 0 || log.unstable.hasNext ||
      log.unstable.nextSnapshot() !== undefined ||
      log.hasNextCommitted(!this.#overlapping) || readStates.length > 0 ||
      this.#softStateChanged() || this.#hardStateChanged();
  }

  /** Takes the current work. The embedder must then carry it out. */
  ready(): Ready {
    const core = this.#core;
    const { log } = core;
    invariant(
      this.#overlapping || this.#jobs.isEmpty,
      "a Ready was taken before the last one was reported durable",
    );
    const softState = this.#softStateChanged() ? core.softState() : undefined;
    const hardState = this.#hardStateChanged() ? core.hardState() : undefined;
    const entries = log.unstable.nextEntries();
    const snapshot = log.unstable.nextSnapshot();
    const committedEntries = log.nextCommitted(!this.#overlapping);
    const { readStates } = core;
    const mustSync = entries.length > 0 || (hardState !== undefined && (
      hardState.term !== this.#hardState.term ||
      hardState.vote !== this.#hardState.vote
    ));
    const { number, messages, onDurable } = this.#jobs.open(snapshot);
    core.readStates = [];
    log.unstable.acceptInProgress();
    log.acceptCommitted(committedEntries, !this.#overlapping);
    if (softState) this.#softState = softState;
    if (hardState) this.#hardState = hardState;
    return {
      job: number,
      softState,
      hardState,
      entries,
      snapshot,
      committedEntries,
      messages,
      readStates,
      mustSync,
      onDurable,
    };
  }

  /** Reports that all jobs up to `job` are durable. */
  durable(job: number): void {
    this.#jobs.close(job);
  }

  /** Reports that the state machine has applied all entries up to `index`. */
  applied(index: number): void {
    const core = this.#core;
    const bytes = core.log.appliedTo(index);
    core.uncommittedBytes = Math.max(0, core.uncommittedBytes - bytes);
    maybeAutoLeave(core);
  }

  get term(): number {
    return this.#core.term;
  }

  status(): Status {
    const { id, log, tracker, leadTransferee } = this.#core;
    const peers = this.#core.role === "leader"
      ? tracker.ids.map((peer) => tracker.get(peer)!.status(peer))
      : [];
    return {
      id,
      ...this.#core.hardState(),
      ...this.#core.softState(),
      ...tracker.membership,
      applied: log.applied,
      leadTransferee,
      peers,
    };
  }

  /** Sets the election timeout in ticks, until the next random one is drawn. */
  setRandomizedElectionTimeout(ticks: number): void {
    this.#core.electionTimeout = ticks;
  }

  #propose(entries: readonly Entry[]): Refusal | undefined {
    const proposal = draft("MsgProp", this.#core.id, 0, 0);
    proposal.entries = entries;
    return step(this.#core, proposal);
  }

  #softStateChanged(): boolean {
    const { lead, role } = this.#core;
    return lead !== this.#softState.lead || role !== this.#softState.role;
  }

  #hardStateChanged(): boolean {
    const { term, vote, log } = this.#core;
    const before = this.#hardState;
    return term !== before.term || vote !== before.vote ||
      log.committed !== before.commit;
  }
}
