/**
 * The busy sources of one thread. Many small batches at different times can fill a core, and then all records wait.
 * So the sources of a crowd send at common times, and less often.
 */
import { crowdPaceMsMax, crowdSourcesMin } from "./limits.ts";

export class Crowd {
  /** The period of the last batch of each source. */
  readonly #periods: WeakMap<object, number> = new WeakMap();
  /** The sources with a batch in the present period, and in the period before. */
  #present = 0;
  #before = 0;
  #period = 0;

  /** Notes a batch. Returns the time between the common times, or 0 if the sources are few. */
  intervalMsAfter(source: object, nowMs: number): number {
    const period = Math.floor(nowMs / crowdPaceMsMax);
    if (period !== this.#period) {
      this.#before = period === this.#period + 1 ? this.#present : 0;
      this.#period = period;
      this.#present = 0;
    }
    if (this.#periods.get(source) !== period) this.#present++;
    this.#periods.set(source, period);
    const size = Math.max(this.#before, this.#present);
    // Each interval divides the longer ones, so the times stay common while the crowd changes.
    if (size >= 3 * crowdSourcesMin) return crowdPaceMsMax;
    if (size >= 2 * crowdSourcesMin) return crowdPaceMsMax / 2;
    return size >= crowdSourcesMin ? crowdPaceMsMax / 4 : 0;
  }
}

export const threadCrowd: Crowd = new Crowd();
