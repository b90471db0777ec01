/**
 * Sends acks to a source that the router pulls from. Acks that become known during a call are sent in the next one.
 * So the number of calls depends on their duration, not on the number of batches. If the source does not implement
 * acks, none are sent.
 */
import { pause } from "../../base/pause.ts";
import { backoffMs, isTransient } from "../../base/retry.ts";
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import {
  asConveyorError,
  Code,
  type ConveyorError,
} from "../../base/errors.ts";
import {
  type KnownOutcomes,
  writeRecordAcks,
} from "../flow/acks/record_acks.ts";
import { systemRandom } from "../../base/random.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { WireWriter } from "../../../proto/wire_writer.ts";

/** Bytes of acks in one call to a pulled source. More follow in the next call. */
const pullAckBytes = 512 * 1024;

/** Tag of the field AckRequest.record_acks. */
const acksTag = 0x1a;

/** The dependencies of PullAcks. */
export interface PullAcksParts {
  /** Sends a serialized AckRequest. Rejects if the source did not accept it. */
  readonly send: (request: Uint8Array) => Promise<unknown>;
  readonly sourceId: string;
  readonly consumerId: string;
  readonly scheduler: Scheduler;
  /** Called when acks were accepted, and with an error when they finally failed. */
  readonly changed: (failure?: ConveyorError) => void;
}

interface Chunk {
  readonly bytes: Uint8Array;
  readonly records: number;
}

/** The acks of one pull. */
export class PullAcks {
  /** Resolves when the acks so far are sent, or have failed. */
  sent: Promise<void> = Promise.resolve();
  readonly #parts: PullAcksParts;
  readonly #head: Uint8Array;
  readonly #policy = resolveRetryPolicy();
  readonly #chunks: Chunk[] = [];
  #waiting = 0;
  #sending = false;
  #unsupported = false;
  /** True once the source has taken acks. A later Unimplemented then comes from a proxy that has lost its route. */
  #hasAccepted = false;
  readonly #closing = new AbortController();

  constructor(parts: PullAcksParts) {
    this.#parts = parts;
    this.#head = new WireWriter().uint32(0x0a).string(parts.sourceId)
      .uint32(0x12).string(parts.consumerId).finish();
  }

  /** Records whose acks the source has not received. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Queues the acks of a batch with known results. */
  add(intake: KnownOutcomes): void {
    if (this.#closing.signal.aborted || this.#unsupported) return;
    const records = intake.freshCount;
    const writer = new WireWriter(records * 40);
    writeRecordAcks(writer, acksTag, intake);
    this.#chunks.push({ bytes: writer.finish(), records });
    this.#waiting += records;
    if (!this.#sending) this.sent = this.#send();
  }

  /** Stops sending. Idempotent. */
  close(): void {
    this.#closing.abort();
  }

  async #send(): Promise<void> {
    this.#sending = true;
    // One answer of a sink can settle many batches. If their acks go together, the source stores a
    // position at the end of the sink's batch, and the sink can recognise a repeat.
    await Promise.resolve();
    while (this.#chunks.length > 0 && !this.#closing.signal.aborted) {
      const { request, records } = this.#next();
      try {
        await this.#sendOne(request);
        this.#hasAccepted = true;
      } catch (thrown) {
        const error = asConveyorError(thrown);
        if (error.code !== Code.Unimplemented || this.#hasAccepted) {
          this.#parts.changed(error);
          break;
        }
        this.#unsupported = true;
        this.#chunks.length = 0;
        this.#waiting = records;
      }
      this.#waiting -= records;
      this.#parts.changed();
    }
    this.#sending = false;
  }

  /** Sends one request. Retries temporary errors within the limits of the retry policy. */
  async #sendOne(request: Uint8Array): Promise<void> {
    for (let attempts = 1;; attempts++) {
      try {
        await this.#parts.send(request);
        return;
      } catch (error) {
        const transient = isTransient(asConveyorError(error).code);
        if (this.#closing.signal.aborted || !transient) throw error;
        if (attempts >= this.#policy.maxAttempts) throw error;
        const ms = backoffMs(this.#policy, attempts, systemRandom);
        await pause(ms, this.#closing.signal, this.#parts.scheduler);
      }
    }
  }

  /** The next acks, as many as fit into one call. */
  #next(): { readonly request: Uint8Array; readonly records: number } {
    const taken: Uint8Array[] = [this.#head];
    let bytes = this.#head.length;
    let records = 0;
    for (const chunk of this.#chunks) {
      if (records > 0 && bytes + chunk.bytes.length > pullAckBytes) break;
      taken.push(chunk.bytes);
      bytes += chunk.bytes.length;
      records += chunk.records;
    }
    this.#chunks.splice(0, taken.length - 1);
    const request = new Uint8Array(bytes);
    let at = 0;
    for (const part of taken) {
      request.set(part, at);
      at += part.length;
    }
    return { request, records };
  }
}
