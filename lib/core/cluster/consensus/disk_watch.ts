// Pure: no I/O, no clock, no randomness.
/**
 * Judges the disk of a node by its writes to the log. Time is counted in ticks. A paused or starved process
 * has few ticks, so it does not blame its disk.
 *
 * Example: each write of this node takes 8 s. After 1 s the write counts as slow, and after 5 s the disk
 * does. If the entries were committed within 10 ms, a majority has much faster disks. This node is then
 * outpaced, and leaves its work to the others. If a commit takes 8 s too, a move would gain nothing. When no
 * write has been slow for 10 s, the next quick write ends both states.
 */
import type { Message, Ready } from "../raft/types.ts";
import type { ConsensusSettings } from "./settings.ts";

/** A write to the log is slow if it takes this long, and at least an election timeout. */
const diskSlowWriteMs = 1_000;
/**
 * In multiples of that time: the sum of slow writes that makes a disk slow, the time without one after which
 * they are forgotten, and the idle time after which a slow disk is probed.
 */
const diskSlowWrites = 5;
const diskCalmWrites = 10;
const diskProbeWrites = 5;
/** Until the disk is slow, this share of the time between slow writes is taken off their sum. */
const diskFadeShare = 1 / 4;
/** A node with a slow disk leaves its work to a majority that is this many times as fast. */
const diskOutpacedFactor = 4;
/** A node with a slow disk makes a read at this interval, to learn how fast the other nodes commit. */
const diskCommitAskMs = 200;
/** After one write has taken this long, the node ignores its peers until the write ends. */
export const diskHungMs = 600_000;
/** Writes in a row that a change or an election can wait for. Each of two nodes first finishes another write. */
const writesPerRound = 4;

/** What the rest of a router knows about disks. */
export interface DiskState {
  /** The longest of the recent slow writes. 0 if there is none. */
  readonly slowWriteMs: number;
  readonly isSlow: boolean;
  /** True if the disk is slow, and a majority commits much faster without it. */
  readonly isOutpaced: boolean;
  /** True if a recent commit was slow, and not much faster than this disk. */
  readonly isMajoritySlow: boolean;
  /** The extra time that a change can take because of slow disks. */
  readonly changeMs: number;
  /** What another node has last told this one. Only a leader hears from the others. */
  isSlowAt(nodeId: number): boolean;
  /** Calls `listener` whenever `isOutpaced` changes. */
  onChange(listener: () => void): void;
}

export class DiskWatch implements DiskState {
  readonly #tickMs: number;
  /** A write that takes this long is slow. */
  readonly #limitMs: number;
  readonly #slowPeers = new Set<number>();
  readonly #listeners: (() => void)[] = [];
  #nowMs = 0;
  #writingSinceMs: number | undefined;
  #lastWrite = { endMs: 0, tookMs: 0 };
  /** The finished slow writes since the disk was last calm. */
  #slow = noSlowWrites;
  #lastIndex: number;
  /** The entry whose commit is being timed. */
  #timed: { readonly index: number; readonly sinceMs: number } | undefined;
  /** How long the last timed commit took. Undefined if that says nothing about the present. */
  #commitMs: number | undefined;
  /** The time for which commits have been overdue since the last quick one. */
  #commitsLateMs = 0;
  #isMajoritySlowUntilMs = 0;
  #isOutpaced = false;
  #nextHandoverMs = 0;
  #nextReadMs = 0;
  #heldTicks = 0;

  /** `lastIndex` is the end of the stored log. */
  constructor(
    settings: Pick<ConsensusSettings, "tickMs" | "electionTicks">,
    lastIndex: number,
  ) {
    const { tickMs, electionTicks } = settings;
    this.#tickMs = tickMs;
    this.#limitMs = Math.max(diskSlowWriteMs, electionTicks * tickMs);
    this.#lastIndex = lastIndex;
  }

  get slowWriteMs(): number {
    return Math.max(this.#slow.longestMs, this.#overdueMs);
  }

  get isSlow(): boolean {
    return this.#slow.sumMs + this.#overdueMs >= diskSlowWrites * this.#limitMs;
  }

  get isOutpaced(): boolean {
    return this.#isOutpaced;
  }

  get isMajoritySlow(): boolean {
    return this.#nowMs < this.#isMajoritySlowUntilMs;
  }

  get changeMs(): number {
    const commitMs = this.isMajoritySlow ? this.#commitMs ?? 0 : 0;
    return Math.ceil(writesPerRound * Math.max(this.slowWriteMs, commitMs));
  }

  /** True if the node must take no more messages, because their work would pile up behind the write. */
  get isHung(): boolean {
    return this.#overdueMs >= diskHungMs;
  }

  get needsTicks(): boolean {
    return this.#writingSinceMs !== undefined || this.slowWriteMs > 0;
  }

  /** True if a slow disk is idle. Only a write can show that it has recovered. */
  get needsProbe(): boolean {
    const idleMs = this.#nowMs - this.#lastWrite.endMs;
    return this.isSlow && idleMs >= diskProbeWrites * this.#limitMs;
  }

  isSlowAt(nodeId: number): boolean {
    return this.#slowPeers.has(nodeId);
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Tells the leader of a slow disk. Raft does not read `reject` in the answer to a heartbeat, in any version. */
  marked(messages: readonly Message[]): readonly Message[] {
    if (!this.isSlow) return messages;
    return messages.map((each) =>
      each.type === "MsgHeartbeatResp" ? { ...each, reject: true } : each
    );
  }

  received({ type, from, reject }: Message): void {
    if (type !== "MsgHeartbeatResp") return;
    if (reject) this.#slowPeers.add(from);
    else this.#slowPeers.delete(from);
  }

  /** Times the way of one entry after the other, from its arrival to its commit. */
  follow({ entries, hardState, softState, readStates }: Ready): void {
    // The time without a leader says nothing about disks.
    if (softState) this.#timed = undefined;
    const index = entries.at(-1)?.index;
    if (index !== undefined) {
      this.#lastIndex = index;
      this.#timed ??= { index, sinceMs: this.#nowMs };
    }
    if (hardState) this.#committed(hardState.commit);
    for (const read of readStates) this.#committed(read.index);
  }

  writeBegan(hasEntries: boolean): void {
    this.#writingSinceMs = this.#nowMs;
    // No commit will show how the other disks do during this write.
    if (!hasEntries && !this.isMajoritySlow) this.#commitMs = undefined;
  }

  writeEnded(): void {
    const endMs = this.#nowMs;
    const tookMs = this.#overdueMs;
    if (tookMs > 0) {
      const sumMs = this.#slow.sumMs + tookMs;
      this.#slow = { sumMs, longestMs: this.slowWriteMs, endMs };
    }
    this.#lastWrite = { endMs, tookMs };
    this.#writingSinceMs = undefined;
    this.#forgetIfCalm();
  }

  tick(): void {
    this.#nowMs += this.#tickMs;
    if (!this.isSlow) this.#fade();
    this.#watchMajority();
    const lags = this.#commitMs !== undefined &&
      this.#overdueMs > this.#commitMs * diskOutpacedFactor;
    const isOutpaced = this.isSlow && !this.isMajoritySlow &&
      (this.#isOutpaced || lags);
    if (isOutpaced === this.#isOutpaced) return;
    this.#isOutpaced = isOutpaced;
    for (const listener of this.#listeners) listener();
  }

  /** True if a leader should hand over now. The cluster takes no writes during an attempt, so attempts are rare. */
  takeHandover(): boolean {
    if (!this.#isOutpaced || this.#overdueMs === 0) return false;
    if (this.#nowMs < this.#nextHandoverMs) return false;
    this.#nextHandoverMs = this.#nowMs + diskSlowWrites * this.#limitMs;
    return true;
  }

  /** True if the node should ask for the commit index now. A heartbeat has it only as far as this node has acknowledged. */
  takeRead(): boolean {
    if (!this.isSlow || !this.#timed) return false;
    if (this.#nowMs < this.#nextReadMs) return false;
    this.#nextReadMs = this.#nowMs + diskCommitAskMs;
    return true;
  }

  /** False if a node without a leader should skip this tick. Its election would end before the votes are on disk. */
  takeElectionTick(): boolean {
    const writeMs = Math.max(this.#lastWrite.tookMs, this.#overdueMs);
    const heldMax = this.isSlow ? writesPerRound * writeMs / this.#limitMs : 0;
    if (++this.#heldTicks <= heldMax) return false;
    this.#heldTicks = 0;
    return true;
  }

  /** The age of the running write if that is slow, or else 0. */
  get #overdueMs(): number {
    const ageMs = this.#nowMs - (this.#writingSinceMs ?? this.#nowMs);
    return ageMs >= this.#limitMs ? ageMs : 0;
  }

  get #calmMs(): number {
    return diskCalmWrites * this.#limitMs;
  }

  #isLate(commitMs: number): boolean {
    return commitMs >= this.#limitMs &&
      commitMs * diskOutpacedFactor > this.slowWriteMs;
  }

  #watchMajority(): void {
    if (!this.#timed || !this.#isLate(this.#nowMs - this.#timed.sinceMs)) {
      return;
    }
    this.#commitsLateMs += this.#tickMs;
    // One stall of the leader must not bring the partitions back to a slow disk.
    if (this.#isOutpaced && this.#commitsLateMs < this.#calmMs) return;
    this.#isMajoritySlowUntilMs = this.#nowMs + this.#calmMs;
  }

  #committed(index: number): void {
    if (this.#timed && index >= this.#timed.index) {
      this.#commitMs = this.#nowMs - this.#timed.sinceMs;
      if (!this.#isLate(this.#commitMs)) this.#commitsLateMs = 0;
      this.#timed = undefined;
    } else if (index > this.#lastIndex) {
      // The others have committed entries before this node could take them.
      this.#commitMs = 0;
    }
  }

  /** Rare slow writes must not add up to a slow disk. */
  #fade(): void {
    if (this.#slow === noSlowWrites || this.#overdueMs > 0) return;
    const sumMs = Math.max(0, this.#slow.sumMs - diskFadeShare * this.#tickMs);
    this.#slow = { ...this.#slow, sumMs };
    this.#forgetIfCalm();
  }

  #forgetIfCalm(): void {
    if (this.#overdueMs > 0) return;
    if (this.#nowMs - this.#slow.endMs < this.#calmMs) return;
    this.#slow = noSlowWrites;
  }
}

const noSlowWrites = { sumMs: 0, longestMs: 0, endMs: 0 };
