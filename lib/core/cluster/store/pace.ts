/**
 * Slows down large background writes: after a few steps they pause. So urgent writes mostly find
 * the disk idle, and do not queue behind large ones.
 */
import { pause } from "../../../base/pause.ts";
import type { Scheduler } from "../../../base/scheduler.ts";

/**
 * Number of commits after which slow disk work (snapshots, deletes) pauses, and the length of the
 * pause. So urgent writes are delayed by one commit in a hundred only.
 */
const slowWritesPerPause = 2;
const slowWritePauseMs = 50;

/** Counts steps and pauses between them. */
export class Pace {
  readonly #scheduler: Scheduler;
  #steps = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  async step(): Promise<void> {
    this.#steps++;
    if (this.#steps % slowWritesPerPause > 0) return;
    await pause(slowWritePauseMs, undefined, this.#scheduler);
  }
}
