/**
 * The types of the Raft core: its inputs, its outputs, and the storage that it reads. Terms,
 * indexes and ids are safe integers. 0 means "none" for an id and "before the log" for an index.
 * All fields are readonly, because the core never changes a value that it has returned.
 */
import type { Random } from "../../../base/random.ts";

/** The content of an entry: bytes for the state machine, or an encoded membership change. */
export type EntryType = "normal" | "confChange" | "confChangeV2";

/** An entry of the log. `data` is never changed. */
export interface Entry {
  readonly term: number;
  readonly index: number;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** A position in a log: the entry at `index` has `term`. */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/**
 * The state that must survive a crash, in addition to the log. The three fields are always written
 * together.
 */
export interface HardState {
  readonly term: number;
  /** The node that got this node's vote in `term`. 0 if none. */
  readonly vote: number;
  readonly commit: number;
}

/** State for logs and monitoring. It need not survive a crash. */
export interface SoftState {
  /** The leader that this node follows. 0 if unknown. */
  readonly lead: number;
  readonly role: Role;
}

export type Role = "follower" | "preCandidate" | "candidate" | "leader";

/** A membership, with ids in ascending order. It is joint while `votersOutgoing` is not empty. */
export interface ConfState {
  readonly voters: readonly number[];
  readonly votersOutgoing: readonly number[];
  readonly learners: readonly number[];
  /** Voters of the outgoing half that become learners when the joint membership is left. */
  readonly learnersNext: readonly number[];
  /** True if the leader leaves the joint membership by itself after it is applied. */
  readonly autoLeave: boolean;
}

/** The state machine up to `index`. The core does not read `data`. */
export interface Snapshot {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  readonly data: Uint8Array;
}

/**
 * One step of a membership change. A step with `nodeId` 0 is skipped. The embedder uses this to
 * reject a change.
 */
export interface ConfChangeSingle {
  readonly type: "addNode" | "removeNode" | "updateNode" | "addLearner";
  readonly nodeId: number;
}

/** Controls the joint membership. "auto" uses one only if a single step is not enough. */
export type ConfChangeTransition = "auto" | "jointImplicit" | "jointExplicit";

/** A change of one voter or one learner. */
export interface ConfChangeV1 {
  readonly version: 1;
  readonly change: ConfChangeSingle;
  readonly context: Uint8Array;
}

/** Several changes as one. Without changes and with "auto", it leaves the joint membership. */
export interface ConfChangeV2 {
  readonly version: 2;
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeSingle[];
  readonly context: Uint8Array;
}

export type ConfChange = ConfChangeV1 | ConfChangeV2;

export type MessageType =
  | "MsgProp"
  | "MsgApp"
  | "MsgAppResp"
  | "MsgVote"
  | "MsgVoteResp"
  | "MsgPreVote"
  | "MsgPreVoteResp"
  | "MsgHeartbeat"
  | "MsgHeartbeatResp"
  | "MsgSnap"
  | "MsgTimeoutNow"
  | "MsgTransferLeader"
  | "MsgReadIndex"
  | "MsgReadIndexResp";

/**
 * A message between nodes. All fields are always present, so that every message has the same shape.
 * Fields that a type does not use are 0, false or empty.
 */
export interface Message {
  readonly type: MessageType;
  /** The sender. For MsgTransferLeader, the node that is to lead. */
  readonly from: number;
  readonly to: number;
  /** The sender's term. 0 for MsgProp and MsgReadIndex, which stay valid after an election. */
  readonly term: number;
  /** Term of the entry at `index`. For a rejection, term of the entry at `rejectHint`. */
  readonly logTerm: number;
  readonly index: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
  /** Always 0 between nodes. Transcripts write a persist job as a message, with its vote here. */
  readonly vote: number;
  readonly reject: boolean;
  readonly rejectHint: number;
  readonly snapshot: Snapshot | undefined;
  readonly context: Uint8Array;
}

/** A read that can be served after `index` is applied. */
export interface ReadState {
  readonly index: number;
  readonly context: Uint8Array;
}

/**
 * The messages and entries that wait for a job, including those of the node itself. Only traces use
 * them.
 */
export interface OnDurable {
  /** Votes and acks in the order of emission. Those to the node itself are never sent. */
  readonly answers: readonly Message[];
  /** The log is durable up to this position after the job. Undefined if it already was. */
  readonly last: LogPosition | undefined;
}

/** Work for the embedder. lib/core/cluster/raft/node.ts explains the order of its steps. */
export interface Ready {
  /** Number of this Ready, one higher than the last. `durable(job)` reports that it is on disk. */
  readonly job: number;
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  /** Entries to store. They replace stored entries from the first one's index on. */
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly committedEntries: readonly Entry[];
  /** In the order of emission. `waitsForPersist` tells which messages must wait for `durable`. */
  readonly messages: readonly Message[];
  readonly readStates: readonly ReadState[];
  /** False if a crash can lose the hard state of this Ready without breaking a promise. */
  readonly mustSync: boolean;
  readonly onDurable: OnDurable;
}

/** The reason why an input was refused. Nothing has changed, unless the reason says otherwise. */
export type Refusal =
  /** No leader is known. Try again later. */
  | "noLeader"
  /** The leader is no longer a member. */
  | "notMember"
  /** A leadership transfer is in progress. */
  | "transferring"
  /** Too many proposed bytes are not applied yet. */
  | "uncommittedFull"
  /** Another change is pending, or this change is invalid. An empty entry replaces it. */
  | "confChangeRefused"
  /** The peer is not a member, or cannot lead. */
  | "unknownPeer"
  /** The node already leads, cannot vote, or must apply a membership change first. */
  | "cannotCampaign"
  /** Too many reads wait for confirmation. */
  | "tooManyReads"
  /** The fields of the message are inconsistent. */
  | "malformed";

/**
 * How the leader sends to a member: one append at a time, many within a window, or none until the
 * member has a snapshot.
 */
export type ProgressState = "probe" | "replicate" | "snapshot";

/** The leader's view of one member. */
export interface PeerStatus {
  readonly id: number;
  readonly learner: boolean;
  readonly state: ProgressState;
  readonly match: number;
  readonly next: number;
  readonly paused: boolean;
  readonly pendingSnapshot: number;
  /**
   * True if the member was active since the last check of the quorum, or in the period before it.
   * Right after a check, no member has sent a message yet.
   */
  readonly recentActive: boolean;
  /** True if messages to the member were lost since its last answer. */
  readonly lost: boolean;
  readonly inflight: number;
  readonly inflightFull: boolean;
}

/** The state of a node, for operators and tests. */
export interface Status extends HardState, SoftState, ConfState {
  readonly id: number;
  readonly applied: number;
  readonly leadTransferee: number;
  /** In ascending order of ids. Empty unless this node leads. */
  readonly peers: readonly PeerStatus[];
}

/** The initial state of a node. */
export interface InitialState {
  readonly hardState: HardState;
  /** The membership at `applied`. Later changes are applied again from the log. */
  readonly confState: ConfState;
  /** Index of the snapshot that the state machine was restored from. 0 without a snapshot. */
  readonly applied: number;
}

/**
 * Reads durable data without waiting. `term` is called with indexes from `firstIndex() - 1` to
 * `lastIndex()`, and `entries` only with indexes from `firstIndex()` to `lastIndex() + 1`. The
 * effect of a job must show before `durable` is called for it, and never before the job is on disk.
 */
export interface StorageView {
  initialState(): InitialState;
  /** Index after the snapshot. 1 if the log was never compacted. */
  firstIndex(): number;
  /** `firstIndex() - 1` if the log is empty. */
  lastIndex(): number;
  term(index: number): number;
  /** Entries from `lo` to before `hi`, within `maxBytes` but at least one. */
  entries(lo: number, hi: number, maxBytes: number): readonly Entry[];
  /** The newest snapshot. Undefined if it is not available at the moment. */
  snapshot(): Snapshot | undefined;
}

/** The configuration of a node. Sizes are in bytes. `Infinity` means no limit. */
export interface Config {
  readonly id: number;
  /**
   * Ticks without a leader before an election starts. The actual number is drawn from [T, 2T) each
   * time.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Maximum size of the entries in one append. A single entry can exceed it. */
  readonly maxBytesPerMessage: number;
  /**
   * Maximum number of appends to one peer without an answer. After that only empty ones are sent.
   */
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  /** Maximum size of the committed entries that were handed out and not reported as applied. */
  readonly maxCommittedBytesPerReady: number;
  /**
   * Maximum size of the data that was proposed on the leader and is not applied. After that the
   * leader refuses proposals.
   */
  readonly maxUncommittedBytes: number;
  /** Maximum number of reads that wait for confirmation. After that the leader refuses reads. */
  readonly maxPendingReads: number;
  /** True to ask whether an election can be won before starting it. */
  readonly preVote: boolean;
  /**
   * True if a leader steps down when it loses contact with a quorum. Followers of a live leader
   * then ignore vote requests.
   */
  readonly checkQuorum: boolean;
  /**
   * True if a leader that is removed or becomes a learner steps down after the change is applied.
   */
  readonly stepDownOnRemoval: boolean;
  /**
   * If true, a learner gets its entries together, when it answers a heartbeat or reads. No quorum waits for
   * a learner, so the leader's work for each write and read then does not grow with the learners.
   */
  readonly batchesForLearners?: boolean;
  /** How far a candidate raises the term, unless a leader hands over to it. @default 1 */
  readonly termStep?: () => number;
  /**
   * If true, several Readys can be open, and committed entries are handed out after they are
   * durable here. If false, only one Ready is open at a time, and its committed entries can be
   * among its own entries.
   */
  readonly asyncStorageWrites: boolean;
  /** Draws the election timeouts. Use a seed if runs must be repeatable. */
  readonly random: Random;
  readonly storage: StorageView;
}
