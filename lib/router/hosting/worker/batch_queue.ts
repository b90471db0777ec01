/**
 * The batches of one source on their way to the router. One message is in flight at a time, in the order in which
 * the partitions had records. So a busy partition can use all the room of the source, and no partition starves.
 * Small batches of different partitions share a message, and then their calls of the next stages.
 *
 * An answer wakes the Worker once more. So a small message asks for none, unless too much is unsettled.
 */
import type {
  SentBatch,
  SettledRanges,
} from "../../../core/pull/local_source.ts";
import { movedBytesMin } from "./limits.ts";
import type { OfRead } from "./worker_calls.ts";

/** Bytes of the batches that share a message to the router. They are copied. More go into the next message. */
export const sharedMessageBytesMax = 64 * 1024;

type Batch = OfRead<SentBatch>;

export interface Admission {
  /** Resolves when these batches and all offered ones are in the flow. Never rejects. */
  admit(batches: readonly Batch[]): Promise<unknown>;
  /** The same without an answer. */
  offer(batches: readonly Batch[]): void;
}

export interface Queued {
  /** Resolves when the batch is on its way. */
  readonly sent: Promise<unknown>;
  readonly admitted: Promise<unknown>;
}

interface Message extends Queued {
  /** By their reads. */
  readonly batches: Map<number, Batch>;
  bytes: number;
}

export class BatchQueue {
  /** Resolves when all batches so far are admitted or offered. */
  admitted: Promise<unknown> = Promise.resolve();
  readonly #router: Admission;
  /** The number of sent records without an ack, for each read that has some. */
  readonly #unsettled: Map<number, number> = new Map();
  /** The last message, until it is sent. */
  #open: Message | undefined;
  /** The bytes that were sent since all records were last settled. */
  #aheadBytes = 0;
  readonly #aheadBytesMax: number;

  constructor(router: Admission, aheadBytesMax = 0) {
    this.#aheadBytesMax = aheadBytesMax;
    this.#router = router;
  }

  /** If the source `hasOthers`, a small batch waits for their batches until this turn of the event loop ends. */
  add(batch: Batch, hasOthers: boolean): Queued {
    const { read, bytes: { length } } = batch;
    let message = this.#open;
    if (
      !message || message.batches.has(read) ||
      message.bytes + length > sharedMessageBytesMax
    ) message = this.#next(hasOthers && length < sharedMessageBytesMax);
    message.batches.set(read, batch);
    message.bytes += length;
    return message;
  }

  settled({ read, borders }: OfRead<SettledRanges>): void {
    let left = this.#unsettled.get(read) ?? 0;
    for (let at = 0; at < borders.length; at += 2) {
      left -= borders[at + 1]! - borders[at]!;
    }
    if (left > 0) this.#unsettled.set(read, left);
    else this.forget(read);
  }

  /** The read gets no further ack. */
  forget(read: number): void {
    this.#unsettled.delete(read);
    if (this.#unsettled.size === 0) this.#aheadBytes = 0;
  }

  /** Resolves when the offered batches of a read are in the flow. */
  async confirm(read: number): Promise<void> {
    if (this.#unsettled.has(read)) await this.#router.admit([]);
  }

  #send(batches: readonly Batch[]): Promise<unknown> | void {
    const mayOffer = this.#aheadBytes <= this.#aheadBytesMax &&
      batches.every(({ bytes }) => bytes.length < movedBytesMin);
    for (const { read, count, bytes } of batches) {
      this.#aheadBytes += bytes.length;
      this.#unsettled.set(read, (this.#unsettled.get(read) ?? 0) + count);
    }
    return mayOffer ? this.#router.offer(batches) : this.#router.admit(batches);
  }

  #next(waitsForOthers: boolean): Message {
    const before = this.admitted, batches = new Map<number, Batch>();
    const sent = waitsForOthers
      ? new Promise((resolve) => setImmediate(resolve, before))
      : before;
    const admitted = this.admitted = sent.then(() => {
      if (this.#open?.batches === batches) this.#open = undefined;
      const all = [...batches.values()];
      // An idle read keeps its last message.
      batches.clear();
      return this.#send(all);
    });
    return this.#open = { sent, admitted, batches, bytes: 0 };
  }
}
