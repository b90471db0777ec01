/**
 * The leader's view of one member, which decides what it can send. In state "probe" it sends one
 * append and waits for the answer. In state "replicate" it sends many appends within a window. A
 * member in state "snapshot" gets nothing else. `match < next` always holds: `match` is the last
 * index that the member has confirmed, and `next` is the next index to send.
 */
import { invariant } from "../../../base/invariant.ts";
import type { PeerStatus, ProgressState } from "./types.ts";
import { Inflights } from "./inflights.ts";

/** Limits of the window of one member. */
export interface WindowLimits {
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
}

export class Progress {
  state: ProgressState = "probe";
  learner: boolean;
  /** True if the member sent a message since the last check of the quorum. */
  recentActive = false;
  #wasActive = false;
  /** True if messages to the member were lost since its last answer. */
  lost = false;
  readonly inflights: Inflights;
  #match: number;
  #next: number;
  /** The highest commit index that was sent and that the end of the member's log does not limit. */
  #sentCommit = 0;
  #pendingSnapshot = 0;
  #paused = false;

  constructor(
    limits: WindowLimits,
    match: number,
    next: number,
    learner: boolean,
  ) {
    invariant(match < next, "a member's match is not below its next index");
    this.inflights = new Inflights(
      limits.maxInflightMessages,
      limits.maxInflightBytes,
    );
    this.#match = match;
    this.#next = next;
    this.learner = learner;
  }

  /** The highest index that is known to be durable at the member. */
  get match(): number {
    return this.#match;
  }

  /** The index of the next entry to send. */
  get next(): number {
    return this.#next;
  }

  /** True if the member gets no appends at the moment. */
  get paused(): boolean {
    return this.state === "snapshot" || this.#paused;
  }

  /**
   * Sends one append at a time, from the last confirmed index on. If a snapshot was sent, sending
   * starts after the snapshot.
   */
  becomeProbe(): void {
    const sent = this.state === "snapshot" ? this.#pendingSnapshot : 0;
    this.#reset("probe");
    this.#moveNext(Math.max(this.#match, sent) + 1);
  }

  /** Sends appends within a window, from the last confirmed index on. */
  becomeReplicate(): void {
    this.#reset("replicate");
    this.#next = this.#match + 1;
  }

  /** Sends nothing until the member has the snapshot at `index`. */
  becomeSnapshot(index: number): void {
    this.#reset("snapshot");
    this.#pendingSnapshot = index;
    this.#moveNext(index + 1);
    this.#sentCommit = index;
  }

  /** Returns to probing from the last confirmed index, because the snapshot did not arrive. */
  snapshotFailed(): void {
    this.#pendingSnapshot = 0;
    this.becomeProbe();
  }

  /** Drops all acks of the member, and probes for the end of its log. */
  forgetAcks(): void {
    this.#reset("probe");
    this.#match = 0;
    this.#sentCommit = 0;
  }

  /** Notes an answer of the member. */
  answered(): void {
    this.recentActive = true;
    this.lost = false;
  }

  /** Makes the next append wait for an answer or a heartbeat. */
  pause(): void {
    this.#paused = true;
  }

  /** Allows one append, because the member has answered. */
  resume(): void {
    this.#paused = false;
  }

  /** Notes an append of `count` entries. */
  sentEntries(count: number, bytes: number): void {
    if (this.state === "replicate") {
      if (count > 0) {
        this.#next += count;
        this.inflights.add(this.#next - 1, bytes);
      }
      // An append into a full window is a probe. The next one waits until the member answers.
      this.#paused = this.inflights.full;
    } else if (count > 0) {
      this.#paused = true;
    }
  }

  /** Notes a commit index that was sent. */
  sentCommit(commit: number): void {
    this.#sentCommit = commit;
  }

  /** True if the member can still learn something from `commit`. */
  canBumpCommit(commit: number): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.#next - 1;
  }

  /** Handles an ack of `index`. Returns false if the index was known. */
  maybeUpdate(index: number): boolean {
    if (index <= this.#match) return false;
    this.#match = index;
    this.#next = Math.max(this.#next, index + 1);
    this.#paused = false;
    return true;
  }

  /** Handles the rejection of an append after index `rejected`. Returns false if it is outdated. */
  maybeDecrease(rejected: number, hint: number): boolean {
    if (this.state === "replicate") {
      if (rejected <= this.#match) return false;
      this.#moveNext(this.#match + 1);
      return true;
    }
    // A probe has only one open append, so only the rejection of that append counts.
    if (rejected !== this.#next - 1) return false;
    this.#moveNext(Math.max(Math.min(rejected, hint + 1), this.#match + 1));
    this.#paused = false;
    return true;
  }

  /**
   * True if the member sent a message since the last check of the quorum. Begins the next check.
   */
  takeActive(): boolean {
    this.#wasActive = this.recentActive;
    this.recentActive = false;
    return this.#wasActive;
  }

  /** The state for operators. */
  status(id: number): PeerStatus {
    return {
      id,
      learner: this.learner,
      state: this.state,
      match: this.#match,
      next: this.#next,
      paused: this.paused,
      pendingSnapshot: this.#pendingSnapshot,
      recentActive: this.recentActive || this.#wasActive,
      lost: this.lost,
      inflight: this.inflights.count,
      inflightFull: this.inflights.full,
    };
  }

  #reset(state: ProgressState): void {
    this.state = state;
    this.#paused = false;
    this.#pendingSnapshot = 0;
    this.inflights.clear();
  }

  #moveNext(next: number): void {
    invariant(this.#match < next, "a member's next index fell to its match");
    this.#next = next;
    this.#sentCommit = Math.min(this.#sentCommit, next - 1);
  }
}
