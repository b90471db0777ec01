// Pure: no I/O, no clock, no randomness.
/**
 * Finds out how many bytes one push stream can carry. A proxy can limit the bytes of a whole stream,
 * as nginx does at 1 MiB, and its reset does not say so. A producer that sent more on each stream
 * would lose every ack. So the quota is halved while streams are cut, and a stream ends by itself at
 * its quota. The quota grows again later, because the resets may have had another cause.
 */
import { passingBytes } from "./limits.ts";

/** Push streams that end well before a lowered quota of bytes is doubled again. */
export const quotaHoldStreams = 16;
/**
 * A record is rejected if so many streams in a row are reset at it, each within this time. A later
 * reset can be the timeout of a proxy.
 */
export const recordResetsMax = 4;
const recordResetMsMax = 10_000;

/** What one push stream sent and received. */
export interface StreamSummary {
  readonly answered: boolean;
  /** True if an ack settled a record. */
  readonly acked: boolean;
  readonly bytes: number;
  readonly records: number;
  readonly lastedMs: number;
  /** True if an empty batch was acked, so small messages pass. */
  readonly hasReceipt: boolean;
  /** True if all records are known to have reached the router. */
  readonly hasArrived: boolean;
  /** True if all records that the producer had at some time are known to have reached the router. */
  readonly hasCaughtUp: boolean;
  /** True if the stream ended its requests at the quota. */
  readonly isUsedUp: boolean;
}

/**
 * `narrowed`: the search for the limit has made a step. `too large`: the only record of the stream can
 * never pass.
 */
export type QuotaVerdict = "used up" | "narrowed" | "too large" | "unchanged";

export class StreamQuota {
  /** The bytes that the next stream may carry. */
  bytes = Infinity;
  /** Streams in a row that ended before their records had arrived. */
  #cuts = 0;
  /** Those of them that had only one record. */
  #recordCuts = 0;
  /** Streams that must end well before the quota grows. */
  #holds = 0;
  /** So many bytes have passed on one stream, or pass nearly any proxy. */
  #passed = passingBytes;

  /** True if the next stream must find out whether its bytes arrive. A stream that waits is reset too. */
  get wantsReceipts(): boolean {
    return this.#cuts > 0;
  }

  /** True if the next stream must show that small messages pass, before it sends its record. */
  get suspectsRecord(): boolean {
    return this.#recordCuts > 0;
  }

  /** `end` is "error" if the router itself ended the stream with an error. */
  ended(stream: StreamSummary, end: "ok" | "reset" | "error"): QuotaVerdict {
    if (stream.records === 0 || end === "error") return "unchanged";
    if (stream.hasArrived) {
      this.#cuts = this.#recordCuts = 0;
      this.#passed = Math.max(this.#passed, stream.bytes);
      if (!stream.isUsedUp || end !== "ok") return "unchanged";
      if (--this.#holds < 0) this.bytes *= 2;
      return "used up";
    }
    // No limit has kept the records of the last cut from passing. A quota would let new ones wait behind a blocked one.
    if (stream.hasCaughtUp) this.#cuts = this.#recordCuts = 0;
    // One cut is usually a restart.
    if (++this.#cuts === 1) return "unchanged";
    if (stream.records > 1) {
      this.bytes = Math.min(this.bytes, stream.bytes) / 2;
      this.#holds = quotaHoldStreams;
      this.#recordCuts = 0;
      return "narrowed";
    }
    const isEvidence = stream.hasReceipt && stream.lastedMs <= recordResetMsMax;
    this.#recordCuts = isEvidence ? this.#recordCuts + 1 : 1;
    const doubt = stream.bytes > this.#passed ? 1 : 4;
    if (this.#recordCuts <= doubt * recordResetsMax) {
      return this.#recordCuts > 1 ? "narrowed" : "unchanged";
    }
    this.#cuts = this.#recordCuts = 0;
    return "too large";
  }
}

/** The reason for the rejection of a record that is `too large`. */
export function neverPasses({ bytes }: StreamSummary): string {
  return `The record of about ${bytes} bytes cannot pass: each stream is reset at it, ` +
    "while smaller messages pass. Raise the limit for a request's body in the proxy before the " +
    "router: in nginx, set client_max_body_size 0";
}
