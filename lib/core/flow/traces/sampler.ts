// Pure: no I/O, no clock, no randomness.
/**
 * Chooses the records that get spans. A span costs more than routing a record, so their rate is limited. New traces
 * have a limit of their own, so that they never displace the traces that sources have started.
 */
import type { Random } from "../../../base/random.ts";
import { isSampled, randomnessOf, traceparentBytes } from "./trace_context.ts";

/** Records a second that continue the trace of their metadata. Further records have no spans. */
export const continuedTracesPerSecond = 1_000;
/** Records a second without a trace context that start a trace. Further records have no spans. */
export const newTracesPerSecond = 100;

export interface Sampling {
  /** True if the flag in a record's trace context decides. */
  readonly followsParent: boolean;
  /** The share of all other records that is sampled, from 0 to 1. */
  readonly ratio: number;
}

export class Sampler {
  readonly #sampling: Sampling;
  readonly #random: Random;
  #untilMs = -Infinity;
  #continuedLeft = 0;
  #newLeft = 0;

  constructor(sampling: Sampling, random: Random) {
    this.#sampling = sampling;
    this.#random = random;
  }

  /** False once the limit for continued traces is reached. Until the next second, no record needs to be read. */
  hasRoom(nowMs: number): boolean {
    if (nowMs >= this.#untilMs) {
      this.#untilMs = nowMs + 1_000;
      this.#continuedLeft = continuedTracesPerSecond;
      this.#newLeft = newTracesPerSecond;
    }
    return this.#continuedLeft > 0;
  }

  /** Decides for one record by its `traceparent`, after `hasRoom`. */
  samples(parent: Uint8Array | undefined): boolean {
    const { followsParent, ratio } = this.#sampling;
    if (parent === undefined || parent.length < traceparentBytes) {
      if (this.#newLeft === 0 || this.#random() >= ratio) return false;
      this.#newLeft--;
      return true;
    }
    // The id decides, so that all routers keep the same traces.
    const isTaken = followsParent
      ? isSampled(parent)
      : randomnessOf(parent) < ratio;
    if (isTaken) this.#continuedLeft--;
    return isTaken;
  }
}
