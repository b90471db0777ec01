// Pure: no I/O, no clock, no randomness.
/**
 * The right of this router to process the records of one partition. When a fence has closed, no call starts with
 * its records. They are withdrawn without an ack, and the next owner reads them again.
 */
import type { Lease } from "../../cluster/consensus/node_lease.ts";
import { pullBeginMs } from "../../limits.ts";
import type { KeyedRecord, Watch, Writer } from "./watch.ts";

/** Records of one fence that can replace others at the target of a stage. */
export interface Writes {
  readonly writer: Writer;
  readonly records: readonly KeyedRecord[];
}

/** A call with records of a fence. */
export interface FencedCall {
  /** Undefined if no record of this fence has a key at the target. */
  readonly writesOf: (fence: Fence) => Writes | undefined;
  /** Ends a call that could wait forever. */
  readonly cancel?: (() => void) | undefined;
}

/** After `unanswered`, such as a timeout, the target can still apply the call. */
export type CallEnd = "answered" | "failed" | "unanswered";

export interface FenceOwner {
  /** The watch for a call that its target can apply until `waitMs` from now. */
  watchFor(waitMs: number): Watch;
  /** Acks wait until the cluster has stored a watch. */
  acksWait(): void;
  callBegan?(): void;
}

export class Fence {
  readonly lease: Lease;
  /** Records that have no outcome yet. */
  records = 0;
  /** Records that have got one while the fence was open. */
  settled = 0;
  readonly watches: Set<Watch> = new Set();
  readonly #owner: FenceOwner | undefined;
  readonly #calls: Set<FencedCall> = new Set();
  readonly #heldAcks: (() => void)[] = [];
  #isClosed = false;

  /** Without an owner, no late write is watched. */
  constructor(lease: Lease, owner?: FenceOwner) {
    this.lease = lease;
    this.#owner = owner;
  }

  /** Asks the lease each time, because no timer has fired yet when a process wakes from a pause. */
  get isClosed(): boolean {
    return this.#isClosed || this.lease.leftMs() <= 0;
  }

  get hasOpenCalls(): boolean {
    return this.#calls.size > 0;
  }

  close(): void {
    this.#isClosed = true;
    for (const { cancel } of this.#calls) cancel?.();
  }

  callBegan(call: FencedCall): void {
    this.#calls.add(call);
    this.#owner?.callBegan?.();
  }

  callEnded(call: FencedCall, how: CallEnd): void {
    // The next owner reads nothing in its first moments.
    const isLate = this.lease.leftMs() < -pullBeginMs;
    if (!this.#calls.delete(call) || how !== "unanswered" && !isLate) return;
    const writes = call.writesOf(this);
    if (writes === undefined || writes.writer.effect() === "reads") return;
    const { writer, records } = writes;
    const watch = this.#owner?.watchFor(how === "answered" ? 0 : writer.waitMs);
    watch?.suspect(writer, records);
  }

  /** For a router that stops, and will get no answer. */
  giveUpCalls(): void {
    for (const call of this.#calls) this.callEnded(call, "unanswered");
  }

  recordsEnded(count: number): void {
    this.records -= count;
    if (this.isClosed) return;
    this.settled += count;
    if (this.watches.size === 0) return;
    for (const watch of this.watches) watch.settled();
    if (this.#holdsAcks) this.#owner?.acksWait();
  }

  /** Sends acks once the cluster knows of each watch. A cursor that went on earlier would hide the doubt after a crash. */
  whenStored(sendAcks: () => void): void {
    if (this.#holdsAcks) this.#heldAcks.push(sendAcks);
    else sendAcks();
  }

  /** A watch was stored, or has ended. */
  watchesChanged(): void {
    if (this.#holdsAcks) return;
    for (const sendAcks of this.#heldAcks.splice(0)) sendAcks();
  }

  get #holdsAcks(): boolean {
    return this.watches.size > 0 &&
      this.watches.values().some(({ isUnstored }) => isUnstored);
  }
}
