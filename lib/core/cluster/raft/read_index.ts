/**
 * Linearizable reads without a log entry. The leader stores its commit index, and a round of
 * heartbeats confirms that it still leads. Then the read can run after that index is applied. Each
 * read has a number, and a heartbeat contains the number of the newest read. The answer confirms
 * all reads up to that number and no later ones, whatever contexts the callers chose.
 */
import type { Message } from "./types.ts";
import { noBytes } from "./message.ts";

/** A confirmed read. Node `from` asked for it, and it sees all entries up to `index`. */
export interface ConfirmedRead {
  readonly from: number;
  readonly context: Uint8Array;
  readonly index: number;
}

interface PendingRead extends ConfirmedRead {
  readonly number: number;
}

const stampBytes = 8;

/** The reads that wait for confirmation, during one leadership. */
export class ReadIndex {
  readonly #max: number;
  /**
   * Reads that arrived before the first commit of the term. Until then the leader does not know its
   * commit index.
   */
  #postponed: Omit<ConfirmedRead, "index">[] = [];
  #pending: PendingRead[] = [];
  readonly #answered = new Map<number, number>();
  #number = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get full(): boolean {
    return this.#postponed.length + this.#pending.length >= this.#max;
  }

  /** True if a heartbeat can confirm a read. */
  get waiting(): boolean {
    return this.#pending.length > 0;
  }

  /** Stores a read until the leader knows its commit index. */
  postpone(request: Message): void {
    this.#postponed.push(own(request));
  }

  /** Starts the postponed reads. Returns false if there were none. */
  startPostponed(index: number): boolean {
    const started = this.#postponed;
    this.#postponed = [];
    for (const read of started) this.#start({ ...read, index });
    return started.length > 0;
  }

  /** Starts a read that sees all entries up to `index`. */
  start(request: Message, index: number): void {
    this.#start({ ...own(request), index });
  }

  /** The context of the next heartbeat: the number of the newest read, or empty. */
  stamp(): Uint8Array {
    if (!this.waiting) return noBytes;
    const bytes = new Uint8Array(stampBytes);
    new DataView(bytes.buffer).setFloat64(0, this.#number);
    return bytes;
  }

  /** Notes the answer of `id` to a heartbeat with `stamp`. */
  answer(id: number, stamp: Uint8Array): void {
    if (stamp.length !== stampBytes) return;
    const view = new DataView(stamp.buffer, stamp.byteOffset, stampBytes);
    const number = view.getFloat64(0);
    if (number > this.answeredBy(id)) this.#answered.set(id, number);
  }

  /** The newest read that `id` has confirmed. */
  answeredBy(id: number): number {
    return this.#answered.get(id) ?? 0;
  }

  /** Removes and returns the reads up to `number`, oldest first. A quorum has confirmed them. */
  take(number: number): readonly ConfirmedRead[] {
    const open = this.#pending.findIndex((read) => read.number > number);
    return this.#pending.splice(0, open < 0 ? this.#pending.length : open);
  }

  #start(read: ConfirmedRead): void {
    const { from, context, index } = read;
    this.#number++;
    this.#pending.push({ from, context, index, number: this.#number });
  }
}

function own({ from, context }: Message): Omit<ConfirmedRead, "index"> {
  return { from, context: context.slice() };
}
