/**
 * Batches linearizable reads. The quorum confirms a batch in one round. A read that arrives during
 * a round waits for the next one, because the answer may be older than the read. A lost round is
 * repeated.
 */
import { sameBytes } from "../../../base/same_bytes.ts";
import type { ReadState } from "../raft/types.ts";

/** A waiting read. */
export interface Reader {
  readonly resolve: (index: number) => void;
  readonly reject: (reason: Error) => void;
  /** True if the reader needs only the index, and not the state. */
  readonly skipsApply?: boolean;
}

interface Round {
  readonly context: Uint8Array;
  readonly readers: readonly Reader[];
  age: number;
}

/** The reads of one node. */
export class Reads {
  readonly #run: number;
  readonly #retryTicks: number;
  #waiting: Reader[] = [];
  #asked: Round | undefined;
  /** Confirmed reads that wait for their index to be applied, in the order of the indexes. */
  #confirmed: {
    readonly index: number;
    readonly readers: readonly Reader[];
  }[] = [];
  #number = 0;

  /** `run` makes sure that answers from before a restart are ignored. */
  constructor(run: number, retryTicks: number) {
    this.#run = run;
    this.#retryTicks = retryTicks;
  }

  /** Number of reads that are not confirmed yet. */
  get size(): number {
    return this.#waiting.length + (this.#asked?.readers.length ?? 0);
  }

  add(reader: Reader): void {
    this.#waiting.push(reader);
  }

  /** Starts a round if reads wait. Returns its context, or undefined. */
  question(): Uint8Array | undefined {
    if (this.#asked !== undefined || this.#waiting.length === 0) {
      return undefined;
    }
    this.#asked = {
      context: this.#nextContext(),
      readers: this.#waiting,
      age: 0,
    };
    this.#waiting = [];
    return this.#asked.context;
  }

  /** Counts a tick. If the round got no answer for too long, it is repeated. */
  tick(): void {
    if (this.#asked !== undefined && ++this.#asked.age >= this.#retryTicks) {
      this.askAgain();
    }
  }

  /** Cancels the round. Its reads join the next one. */
  askAgain(): void {
    if (this.#asked === undefined) return;
    this.#waiting = [...this.#asked.readers, ...this.#waiting];
    this.#asked = undefined;
  }

  /** Processes an answer. Answers to a cancelled round are ignored, because they may be too old. */
  confirmed({ index, context }: ReadState): void {
    const asked = this.#asked;
    if (asked === undefined || !sameBytes(context, asked.context)) return;
    this.#asked = undefined;
    const readers: Reader[] = [];
    for (const reader of asked.readers) {
      if (reader.skipsApply) reader.resolve(index);
      else readers.push(reader);
    }
    if (readers.length > 0) this.#confirmed.push({ index, readers });
  }

  /** Resolves the reads whose index is applied. */
  applied(index: number): void {
    while (
      this.#confirmed[0] !== undefined && this.#confirmed[0].index <= index
    ) {
      for (const reader of this.#confirmed.shift()!.readers) {
        reader.resolve(index);
      }
    }
  }

  /** Rejects all reads that are not confirmed. */
  rejectUnconfirmed(reason: Error): void {
    this.askAgain();
    for (const reader of this.#waiting) reader.reject(reason);
    this.#waiting = [];
  }

  /** Rejects all reads. */
  rejectAll(reason: Error): void {
    this.rejectUnconfirmed(reason);
    for (const { readers } of this.#confirmed) {
      for (const reader of readers) reader.reject(reason);
    }
    this.#confirmed = [];
  }

  #nextContext(): Uint8Array {
    const view = new DataView(new ArrayBuffer(12));
    view.setUint32(0, this.#run);
    view.setFloat64(4, ++this.#number);
    return new Uint8Array(view.buffer);
  }
}
