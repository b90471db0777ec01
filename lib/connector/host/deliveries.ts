/**
 * Makes a source with a port look like a source that the router pulls from. A delivery waits until
 * its records are settled. Nothing is stored, because the sender repeats what has no answer.
 */
import { recordBytes } from "../../../clients/record_bytes.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { AckStatus, type RecordAck } from "../../../proto/messages/source.ts";
import { abortable } from "../../base/abortable.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { Yielded } from "../kit/batched_records.ts";
import { deliveredBytesMax, deliveredRecordsMax } from "../limits.ts";
import type { PullStart } from "../kit/serve_source.ts";
import { isNeverAccepted, type NumberedSource } from "../kit/source_service.ts";
import type { Deliver, Listener } from "../contract.ts";

interface Delivery extends PromiseWithResolvers<readonly string[]> {
  readonly reasons: string[];
  unsettled: number;
}

const encoder = new TextEncoder();

export class Deliveries implements NumberedSource {
  readonly #listener: Listener;
  #isListening = false;
  #pull: PullStart | undefined;
  #queue: MessageInit<Record>[] = [];
  /** By sequence number. */
  readonly #unsettled: Map<bigint, Delivery> = new Map();
  #bytes = 0;
  /** Starts at the time in µs, so that a restarted Worker does not use a number again. */
  #next = BigInt(systemClock.nowMs()) * 1_000n;
  #wake: () => void = () => {};

  constructor(listener: Listener) {
    this.#listener = listener;
  }

  async *pull(start: PullStart): AsyncGenerator<Yielded> {
    const { positions, signal } = start;
    this.close();
    this.#pull = start;
    for (const position of positions.values()) {
      if (position > this.#next) this.#next = position;
    }
    if (!this.#isListening) await this.#listener.listen(this.#deliver);
    this.#isListening = true;
    while (!signal.aborted) {
      yield this.#queue.splice(0);
      if (this.#queue.length > 0) continue;
      const delivered = new Promise<void>((resolve) => this.#wake = resolve);
      await abortable(delivered, signal).catch(() => {});
    }
  }

  acknowledge(acks: readonly RecordAck[]): void {
    for (const ack of acks) {
      const number = ack.recordId!.sequenceNumber;
      const delivery = this.#unsettled.get(number);
      if (delivery === undefined) continue;
      this.#unsettled.delete(number);
      if (isNeverAccepted(ack)) delivery.reasons.push(ack.errorMessage);
      else if (ack.status !== AckStatus.Accepted) delivery.reject(notTaken());
      if (--delivery.unsettled === 0) delivery.resolve(delivery.reasons);
    }
  }

  /** Fails the open deliveries, because their acks will not arrive. */
  close(): void {
    const error = notTaken();
    for (const { reject } of this.#unsettled.values()) reject(error);
    this.#unsettled.clear();
    this.#queue = [];
    this.#pull = undefined;
  }

  readonly #deliver: Deliver = async (records) => {
    if (this.#pull === undefined || this.#pull.signal.aborted) throw notTaken();
    if (records.length === 0) return [];
    if (
      this.#unsettled.size >= deliveredRecordsMax ||
      this.#bytes >= deliveredBytesMax
    ) {
      throw new ConveyorError(
        Code.ResourceExhausted,
        "Too many records wait for the pipeline: send them again later",
      );
    }
    const { sourceId, partitions: [partition] } = this.#pull;
    const delivery: Delivery = {
      ...Promise.withResolvers(),
      reasons: [],
      unsettled: records.length,
    };
    let bytes = 0;
    for (const record of records) {
      const sequenceNumber = this.#next++;
      const idempotencyKey = record.id?.idempotencyKey?.length
        ? record.id.idempotencyKey
        : encoder.encode(crypto.randomUUID());
      this.#queue.push({
        ...record,
        id: { sourceId, partition, sequenceNumber, idempotencyKey },
      });
      this.#unsettled.set(sequenceNumber, delivery);
      bytes += recordBytes(record);
    }
    this.#bytes += bytes;
    this.#wake();
    return await delivery.promise.finally(() => this.#bytes -= bytes);
  };
}

function notTaken(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "The pipeline takes no records now: send them again later",
  );
}
