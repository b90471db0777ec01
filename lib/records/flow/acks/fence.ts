// Pure: no I/O, no clock, no randomness.
/**
 * The right of this router to process the records of one partition. When a fence has closed, no call starts with
 * its records. They are withdrawn without an ack, and the next owner reads them again.
 */
import type { Lease } from "../../../metadata/consensus/node_lease.ts";
import { pullBeginMs } from "../../limits.ts";
import type { CompiledStage } from "../../pipeline/types.ts";

export type Writer = Pick<
  CompiledStage,
  "id" | "onlyAppends" | "overwrites" | "retry"
>;

/** A call with records of a fence. */
export interface FencedCall {
  /** The stage, if a late arrival of the call can put an old record behind a newer one. */
  readonly writer: Writer | undefined;
  /** Ends a call that could wait forever. */
  readonly cancel: (() => void) | undefined;
}

/** After `unanswered`, such as a timeout, the target can still apply the call. */
export type CallEnd = "answered" | "failed" | "unanswered";

export class Fence {
  readonly lease: Lease;
  /** Records that have no outcome yet. */
  records = 0;
  /** True if a write was still open after the end of the lease. */
  #hasOutlivedLease = false;
  readonly #calls: Set<FencedCall> = new Set();
  /** The ids of the writers whose latest call has got no answer. */
  readonly #unanswered: Set<string> = new Set();
  readonly #overtaken: (writer: Writer) => void;
  #isClosed = false;

  /** Calls `overtaken` at the first answer after a call without one, before the records of that answer settle. */
  constructor(lease: Lease, overtaken: (writer: Writer) => void = () => {}) {
    this.lease = lease;
    this.#overtaken = overtaken;
  }

  /** Asks the lease each time, because no timer has fired yet when a process wakes from a pause. */
  get isClosed(): boolean {
    return this.#isClosed || this.lease.leftMs() <= 0;
  }

  get hasOpenCalls(): boolean {
    return this.#calls.size > 0;
  }

  /**
   * Says whether a write may arrive after those of the next owner. With `answered`, it has arrived by now. With
   * `unanswered`, its target can still apply it.
   */
  get lateWrite(): "answered" | "unanswered" | undefined {
    const isOpen = this.#calls.values().some(({ writer }) => writer);
    if (isOpen || this.#unanswered.size > 0) return "unanswered";
    return this.#hasOutlivedLease ? "answered" : undefined;
  }

  close(): void {
    this.#isClosed = true;
    for (const { cancel } of this.#calls) cancel?.();
  }

  callBegan(call: FencedCall): void {
    this.#calls.add(call);
  }

  /** A call that has `failed` in time says nothing about an earlier call that timed out. */
  callEnded(call: FencedCall, how: CallEnd): void {
    const { writer } = call;
    this.#calls.delete(call);
    if (writer === undefined) return;
    // The next owner reads nothing in its first moments.
    const isLate = this.lease.leftMs() < -pullBeginMs;
    this.#hasOutlivedLease ||= isLate;
    if (how === "unanswered" || how === "failed" && isLate) {
      this.#unanswered.add(writer.id);
    }
    if (how !== "answered" || this.isClosed) return;
    if (this.#unanswered.delete(writer.id)) this.#overtaken(writer);
  }
}
