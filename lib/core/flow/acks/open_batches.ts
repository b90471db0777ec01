// Pure: no I/O, no clock, no randomness.
/** Keeps each inbound batch under a number until its sender has the acks of all its records. */
import type { InboundBatch } from "./inbound_batch.ts";
import type { Receipts } from "./receipts.ts";

export class OpenBatches {
  /** The number of a closed batch is used again. */
  readonly byNumber: (InboundBatch | undefined)[] = [];
  /** Number of open batches that a repair, a reset or a new read has brought back. */
  returned = 0;
  /** Number of open batches that have a fence. */
  fenced = 0;
  readonly #receipts: Receipts;
  readonly #freeNumbers: number[] = [];
  #queued: InboundBatch[] = [];
  #opened = 0;

  constructor(receipts: Receipts) {
    this.#receipts = receipts;
  }

  /** The `order` of the next batch. */
  get nextOrder(): number {
    return this.#opened;
  }

  /** The sources of the open batches. This checks every record in them. */
  get sourceIds(): ReadonlySet<string> {
    const ids = new Set<string>();
    for (const batch of this.byNumber.filter((it) => it !== undefined)) {
      for (let place = 0; place < batch.count; place++) {
        ids.add(batch.ids.sourceIds[place]!);
      }
    }
    return ids;
  }

  /** Adds a new batch. */
  register(batch: InboundBatch): void {
    batch.number = this.#freeNumbers.pop() ?? this.byNumber.length;
    batch.order = this.#opened++;
    this.byNumber[batch.number] = batch;
    if (batch.sender.fence) this.fenced++;
    if (batch.isReturned) this.returned++;
  }

  /** Schedules a message to the sender of the batch, even if there are no acks. */
  queueAcks(batch: InboundBatch): void {
    if (batch.isQueued) return;
    batch.isQueued = true;
    this.#queued.push(batch);
  }

  /** Sends all acks since the last call. */
  sendAcks(): void {
    if (this.#queued.length === 0) return;
    const queued = this.#queued;
    this.#queued = [];
    for (const batch of queued) {
      // Sending acks can add new ones. These are sent by the next call.
      batch.isQueued = false;
      batch.sender.onAcked(batch);
      batch.freshCount = 0;
      if (batch.open > 0) continue;
      this.byNumber[batch.number] = undefined;
      if (batch.sender.fence) this.fenced--;
      if (batch.isReturned) this.returned--;
      this.#freeNumbers.push(batch.number);
      this.#receipts.forget(batch);
      batch.close();
    }
  }
}
