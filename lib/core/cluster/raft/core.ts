/**
 * The state of one node: its role, term, log and members, and the queues of its messages. The rules
 * that drive it are in step.ts and the files that step.ts calls. They all work on this object and
 * keep no state of their own.
 */
import { invariant } from "../../../base/invariant.ts";
import type {
  Config,
  ConfState,
  HardState,
  MessageType,
  ReadState,
  Role,
  SoftState,
} from "./types.ts";
import { RaftLog } from "./log.ts";
import { normalMembership } from "./membership.ts";
import { answersFromDisk, type Draft, draft } from "./message.ts";
import { ReadIndex } from "./read_index.ts";
import { Tracker } from "./tracker.ts";

/** The state of one node. Only the files of this folder use it. */
export class Core {
  readonly id: number;
  readonly config: Config;
  readonly log: RaftLog;
  readonly tracker: Tracker;
  /**
   * The membership after the last applied change. While a snapshot is being installed, the tracker
   * already has a later membership.
   */
  appliedMembership: ConfState;
  role: Role = "follower";
  /** The leader that this node follows. 0 if unknown. */
  lead = 0;
  /** The member that is to take over the lead. 0 if none. */
  leadTransferee = 0;
  /** No membership change can enter the log before this index is applied. */
  pendingConfIndex = 0;
  /** Bytes that were proposed in this term and are not applied yet. */
  uncommittedBytes = 0;
  reads: ReadIndex;
  readStates: ReadState[] = [];
  /**
   * Messages to send, and answers that wait for the persist job. Each queue is in the order of
   * emission.
   */
  messages: Draft[] = [];
  answers: Draft[] = [];
  /**
   * Ticks since the last message of the leader. On a leader, ticks since the last check of the
   * quorum.
   */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  electionTimeout = 0;
  #term = 0;
  #vote = 0;

  constructor(config: Config) {
    this.id = config.id;
    this.config = config;
    this.log = new RaftLog(config.storage, config.maxCommittedBytesPerReady);
    this.tracker = new Tracker(config);
    this.reads = new ReadIndex(config.maxPendingReads);
    const { hardState, confState, applied } = config.storage.initialState();
    this.appliedMembership = normalMembership(confState);
    this.tracker.change(
      this.appliedMembership,
      Math.max(this.log.lastIndex(), 1),
    );
    this.#term = hardState.term;
    this.#vote = hardState.vote;
    // The content of a snapshot was committed, even if the commit index on disk is older after a
    // crash.
    this.log.commitTo(Math.max(hardState.commit, applied));
    this.log.appliedTo(applied);
    this.becomeFollower(this.#term, 0);
  }

  get term(): number {
    return this.#term;
  }

  get vote(): number {
    return this.#vote;
  }

  hardState(): HardState {
    return {
      term: this.#term,
      vote: this.#vote,
      commit: this.log.committed,
    };
  }

  softState(): SoftState {
    return { lead: this.lead, role: this.role };
  }

  /** Queues a message of this term. The caller fills in the other fields. */
  emit(type: MessageType, to: number, term: number = this.#term): Draft {
    const message = draft(type, this.id, to, term);
    if (answersFromDisk(type)) {
      this.answers.push(message);
    } else {
      invariant(to !== this.id, "a message to itself would skip the disk");
      this.messages.push(message);
    }
    return message;
  }

  /** Gives the vote of this term to `id`. A vote is never withdrawn or given twice. */
  voteFor(id: number): void {
    invariant(
      this.#vote === 0 || this.#vote === id,
      "a second vote in one term",
    );
    this.#vote = id;
  }

  becomeFollower(term: number, lead: number): void {
    this.#reset(term);
    this.role = "follower";
    this.lead = lead;
  }

  /** Begins a pre-vote. The term and the vote do not change. */
  becomePreCandidate(): void {
    invariant(this.role !== "leader", "a leader asks for votes");
    this.tracker.resetVotes();
    this.role = "preCandidate";
    this.lead = 0;
  }

  becomeCandidate(termStep: number = 1): void {
    invariant(this.role !== "leader", "a leader asks for votes");
    this.#reset(this.#term + termStep);
    this.role = "candidate";
    this.voteFor(this.id);
  }

  becomeLeader(): void {
    invariant(
      this.role === "candidate",
      "a node became leader without an election",
    );
    this.#reset(this.#term);
    this.role = "leader";
    this.lead = this.id;
    const own = this.tracker.get(this.id);
    invariant(own, "a node that is not a member became leader");
    own.becomeReplicate();
    own.recentActive = true;
    // The log can end in membership changes of earlier leaders that are not applied here. No other
    // change can enter before they are applied, and by then an entry of the own term has committed
    // them. A change that only the log of an old leader has takes no effect, because changes take
    // effect when they are applied.
    this.pendingConfIndex = this.log.lastIndex();
  }

  /** True if this node can ask for votes. */
  promotable(): boolean {
    const own = this.tracker.get(this.id);
    return own !== undefined && !own.learner &&
      this.log.unstable.snapshot === undefined;
  }

  abortTransfer(): void {
    this.leadTransferee = 0;
  }

  /** Draws a random election timeout from [T, 2T) ticks. */
  drawElectionTimeout(): void {
    const { electionTicks, random } = this.config;
    this.electionTimeout = electionTicks +
      Math.floor(random() * electionTicks);
  }

  /** A new term clears the vote. The same term keeps it. */
  #reset(term: number): void {
    invariant(term >= this.#term, "the term fell");
    if (term !== this.#term) {
      this.#term = term;
      this.#vote = 0;
    }
    this.lead = 0;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.drawElectionTimeout();
    this.abortTransfer();
    this.tracker.reset(this.id, this.log.lastIndex());
    this.pendingConfIndex = 0;
    this.uncommittedBytes = 0;
    this.reads = new ReadIndex(this.config.maxPendingReads);
  }
}
