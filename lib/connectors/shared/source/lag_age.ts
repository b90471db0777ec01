// Pure: no I/O, no clock, no randomness.
/** Finds the age of a lag from the times of its measurements, so it needs no clock of a server. */
import type { Distance } from "../contract/lag.ts";

/** Ends of its server's data that a lagging source remembers with their times. With more, it forgets half. */
export const lagSamplesMax = 1_000;

export class LagAge {
  /** The ends that the pipeline has not reached, and when each was first seen. */
  #samples: { readonly end: number; readonly atMs: number }[] = [];

  /** Notes a measurement. Returns the time since the oldest part of its amount was first seen. */
  add({ amount, end }: Distance, nowMs: number): number {
    const lastEnd = this.#samples.at(-1)?.end ?? -Infinity;
    // The end falls if old files are deleted. All earlier ends then fall with it.
    const fall = Math.max(0, lastEnd - end);
    const isFull = this.#samples.length >= lagSamplesMax;
    this.#samples = [
      ...this.#samples.filter((_, at) => !(isFull && at % 2))
        .map((sample) => ({ ...sample, end: sample.end - fall })),
      ...end > lastEnd || isFull ? [{ end, atMs: nowMs }] : [],
    ].filter((sample) => sample.end > end - amount);
    return Math.round(nowMs - (this.#samples[0]?.atMs ?? nowMs));
  }
}
