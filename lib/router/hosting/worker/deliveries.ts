/**
 * One read of a source with a port. It collects the records of requests in batches, and a delivery
 * waits until its records are settled. Nothing is stored, because the sender repeats what has no answer.
 */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { PassingMap } from "../../../base/passing_map.ts";
import { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { pullBatchBytes } from "../../../core/limits.ts";
import {
  Backlog,
  payloadBytes,
} from "../../../connectors/shared/contract/backlog.ts";
import type { Deliver } from "../../../connectors/shared/contract/listener_contract.ts";
import { Rest } from "../../../connectors/shared/source/rest.ts";
import { Arrivals } from "./arrivals.ts";
import { type OpenRequest, RequestRetries } from "./request_retries.ts";

/** Unsettled records and bytes of a source with a port. Above them, senders must try again. */
const deliveredRecordsMax = 100_000;
export const deliveredBytesMax = 64 * 1024 * 1024;
/** A batch with so many bytes takes no further request. It is below the size of a message, so that the last request fits too. */
export const fullBatchBytes = pullBatchBytes * 7 / 8;
/** With this many unsettled records, a port collects requests for this time. Each batch costs the router CPU time. */
export const busyDeliveryRecords = 16;
const busyDeliveryMs = 1;
/** Time between the batches of a port whose requests keep coming. It is short, because each request has a caller. */
export const collectRequestsMs = 30;

interface Delivery {
  readonly answer: PromiseWithResolvers<readonly string[]>;
  readonly reasons: string[];
  readonly open: OpenRequest | undefined;
  bytes: number;
  unsettled: number;
}

export class Deliveries {
  /** The reads of one source share it. */
  retries: RequestRetries = new RequestRetries();
  /** Called when the flow has all records, and senders are refused until one of so many gets an ack. */
  onWait: (awaitedAcks: number) => void = () => {};
  /** The first sequence number. */
  readonly #first: bigint;
  /** The delivery of each unsettled record, by its index in this read. */
  readonly #unsettled: PassingMap<number, Delivery> = new PassingMap();
  #count = 0;
  #bytes = 0;
  /** The batches that wait for the flow. One batch would double its buffer again and again. */
  readonly #batches: BatchBuilder[] = [];
  /** The index of their first record. */
  #sent = 0;
  readonly #backlog: Backlog;
  /** The bytes of those batches, and of the one on its way to the flow. */
  #waitingBytes = 0;
  #onItsWay = { bytes: 0, records: 0 };
  #rest: Rest | undefined;
  readonly #arrivals: Arrivals = new Arrivals();
  #isOpen: boolean;
  /** Set while the buffer behind the source is full. */
  #isRefusing = false;
  #wake: () => void = () => {};
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `position` is above all numbers that the router knows. After `signal`, deliveries are refused. */
  constructor(
    position: bigint,
    signal: AbortSignal,
    backlog: Backlog = new Backlog(),
  ) {
    this.#backlog = backlog;
    // With the time in µs, a restarted router does not use a number again.
    const time = BigInt(systemClock.nowMs()) * 1_000n;
    this.#first = position > time ? position : time;
    this.#isOpen = !signal.aborted;
    signal.addEventListener("abort", () => this.#stop());
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Sets whether requests that keep coming collect. */
  collect(isOn = false): void {
    this.#rest?.end();
    this.#rest = isOn ? new Rest(collectRequestsMs) : undefined;
  }

  readonly deliver: Deliver = (records, request, isJsonLines = false) => {
    if (!this.#isOpen) return Promise.reject(notTaken());
    if (records.length === 0) return Promise.resolve([]);
    if (request && this.retries.fetchSettled(request)) {
      return Promise.resolve([]);
    }
    if (this.#isRefusing) return Promise.reject(bufferFull());
    const joined = request && this.retries.join(request);
    if (joined) return joined;
    if (
      this.#isAtBound ||
      !this.#backlog.fits(this.#waitingBytes, payloadBytes(records))
    ) return Promise.reject(tooMany());
    const last = this.#batches.at(-1);
    if (last === undefined) this.#wakeSoon();
    if (!last || isFull(last)) {
      this.#batches.push(new BatchBuilder());
    }
    const batch = this.#batches.at(-1)!;
    const delivery: Delivery = {
      answer: Promise.withResolvers(),
      reasons: [],
      open: request && this.retries.begin(request),
      bytes: 0,
      unsettled: records.length,
    };
    for (const record of records) {
      if (!record.id?.idempotencyKey?.length) {
        batch.idempotencyKey.text(crypto.randomUUID());
      }
      batch.add(record);
      if (isJsonLines) batch.jsonLines++;
      this.#unsettled.set(this.#count++, delivery);
    }
    delivery.bytes = batch.byteLength(batch.count - records.length);
    this.#bytes += delivery.bytes;
    this.#wait(delivery.bytes, records.length);
    this.#rest?.count(1);
    this.#arrivals.arrived(systemClock.monotonicMs());
    if (isFull(batch)) this.#rest?.end();
    return delivery.answer.promise;
  };

  /** Waits for records, and returns them with the number of the first. The earlier ones must be in the flow. Undefined at the end of the read. */
  async next(): Promise<{ batch: BatchBuilder; first: bigint } | undefined> {
    this.#arrived();
    if (this.#rest) await this.#rest.over();
    while (this.#isOpen && this.#batches.length === 0) {
      if (this.#isAtBound) this.onWait(this.#unsettled.size);
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    if (!this.#isOpen) return undefined;
    const batch = this.#batches.shift()!;
    const first = this.#first + BigInt(this.#sent);
    this.#sent += batch.count;
    this.#onItsWay = { bytes: batch.byteLength(), records: batch.count };
    if (!isFull(batch)) this.#rest?.begin(this.#arrivals.take());
    return { batch, first };
  }

  /** Settles ranges, as CursorLedger does. With a `reason`, their records can never be accepted. */
  settle(base: bigint, borders: readonly number[], reason?: string): void {
    const offset = Number(base - this.#first);
    for (let at = 0; at < borders.length; at += 2) {
      for (let i = borders[at]!; i < borders[at + 1]!; i++) {
        const delivery = this.#unsettled.get(offset + i);
        if (delivery === undefined) continue;
        this.#unsettled.delete(offset + i);
        this.#isRefusing = false;
        if (reason) delivery.reasons.push(reason);
        if (delivery.open) delivery.open.hasSettled = true;
        if (--delivery.unsettled > 0) continue;
        this.#bytes -= delivery.bytes;
        this.#arrivals.answered();
        delivery.answer.resolve(delivery.reasons);
        if (delivery.open) this.retries.settle(delivery.open, delivery.reasons);
      }
    }
    if (this.#isAtBound) this.#wake();
  }

  /** Fails the open deliveries, and new ones until the next ack. The records stay in the flow. */
  refuseUntilAck(): void {
    this.#isRefusing = this.#unsettled.size > 0;
    this.#failAll(bufferFull());
  }

  /** Fails the open deliveries, because their acks will not arrive. */
  close(): void {
    this.#stop();
    this.#failAll(notTaken());
    for (const { open } of this.#unsettled.values()) {
      if (open) this.retries.forget(open);
    }
  }

  #failAll(error: ConveyorError): void {
    for (const { answer, open } of this.#unsettled.values()) {
      answer.reject(error);
      if (open) this.retries.refuse(open, error);
    }
  }

  get #isAtBound(): boolean {
    return this.#unsettled.size >= deliveredRecordsMax ||
      this.#bytes >= deliveredBytesMax;
  }

  /** The requests of one turn of the event loop go together. A busy source collects for longer. */
  #wakeSoon(): void {
    clearTimeout(this.#timer);
    if (this.#unsettled.size < busyDeliveryRecords) setImmediate(this.#wake);
    else this.#timer = setTimeout(this.#wake, busyDeliveryMs);
  }

  #wait(bytes: number, records: number): void {
    this.#waitingBytes += bytes;
    this.#backlog.add(bytes, records);
  }

  #arrived(): void {
    this.#wait(-this.#onItsWay.bytes, -this.#onItsWay.records);
    this.#onItsWay = { bytes: 0, records: 0 };
  }

  #stop(): void {
    this.#arrived();
    for (const batch of this.#batches.splice(0)) {
      this.#wait(-batch.byteLength(), -batch.count);
    }
    clearTimeout(this.#timer);
    this.#isOpen = false;
    this.#rest?.end();
    this.#wake();
  }
}

function isFull(batch: BatchBuilder): boolean {
  return batch.byteLength() >= fullBatchBytes;
}

export function notTaken(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "The pipeline takes no records now: send them again later",
  );
}

function bufferFull(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "The buffer of the pipeline is full: send the records again later",
  );
}

function tooMany(): ConveyorError {
  return new ConveyorError(
    Code.ResourceExhausted,
    "Too many records wait for the pipeline: send them again later",
  );
}
