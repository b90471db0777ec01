/**
 * States the waits of several routers in the one stream of their consumer. The consumer forgets a wait when records
 * arrive. So if router 1 waits for 2,000 acks and router 2 sends three records, the stream states the wait again.
 */
import { batchCodec } from "../../../proto/shared_codecs.ts";
import { awaitedAcksIn } from "../flow/admission/sender_window.ts";

/** A batch with only `awaited_acks` has a tag of two bytes, and a number of up to five. */
const noteBytesMax = 7;

export class MergedWaits {
  readonly #awaited: Map<object, number> = new Map();

  /** Yields the records of one router. Each message is followed by the sum of all waits, if there are any. */
  async *of(batches: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      for await (const batch of batches) {
        const acks = batch.length > noteBytesMax
          ? undefined
          : awaitedAcksIn(batch);
        if (acks) this.#awaited.set(batches, acks);
        else this.#awaited.delete(batches);
        if (acks === undefined) yield batch;
        const awaitedAcks = this.#awaited.values().reduce((a, b) => a + b, 0);
        if (awaitedAcks > 0) yield batchCodec.encode({ awaitedAcks });
      }
    } finally {
      this.#awaited.delete(batches);
    }
  }
}
