// Pure: no I/O, no clock, no randomness.
/** Tells whether the sender of a stream has reached its own limit, and sends no more until it gets an ack. */
import { batchCodec } from "../../../../proto/shared_codecs.ts";

export class SenderWindow {
  /** The records of the latest batch that had some. */
  batchRecords = 1;
  readonly #inFlightMax: number;
  #awaitedAcks = Infinity;

  /** `inFlightMax` is the limit that the sender was given. */
  constructor(inFlightMax = Infinity) {
    this.#inFlightMax = inFlightMax;
  }

  sent(records: number): void {
    this.batchRecords = records;
    this.#awaitedAcks = Infinity;
  }

  /** As `awaited_acks` of a RecordBatch. The number shows whether an ack has crossed the message. */
  awaits(acks: number | undefined): void {
    if (acks) this.#awaitedAcks = acks;
  }

  /** Some senders never split a batch, so the room must be enough for one like the latest. */
  isFull(inFlight: number): boolean {
    return inFlight > 0 &&
      (inFlight >= this.#awaitedAcks ||
        inFlight + this.batchRecords > this.#inFlightMax);
  }
}

/** Reads a serialized RecordBatch without records. */
export function awaitedAcksIn(batch: Uint8Array): number | undefined {
  try {
    return batchCodec.decode(batch).awaitedAcks;
  } catch {
    // The router ignores the watermark, so a damaged one fails no batch.
    return undefined;
  }
}
