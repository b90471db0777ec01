/**
 * Lets batches that have reached the router together share their calls. Eight lanes cut a batch of 500 keys into pieces
 * of 62 records, and a call for each piece would cost more than the records:
 *
 *   Turn 1 of the event loop reads three batches. The lanes wait.
 *   Turn 2 reads two more.
 *   Turn 3 reads none, so each lane makes one call with 310 records.
 *
 * No timer is set, so a router without other work loses no time.
 */
import type { Scheduler } from "../../../base/scheduler.ts";

/** Turns of the event loop for which the small batches of several lanes wait while more records arrive. */
export const gatherTurnsMax = 8;

export class Gathering {
  /** True while small batches should wait. */
  isOn = false;
  #hasNewPieces = false;
  readonly #scheduler: Pick<Scheduler, "soon">;
  readonly #ended: () => void;

  constructor(scheduler: Pick<Scheduler, "soon">, ended: () => void) {
    this.#scheduler = scheduler;
    this.#ended = ended;
  }

  /** Notes that the lanes have cut new records into pieces. */
  notePieces(): void {
    this.#hasNewPieces = true;
    if (this.isOn) return;
    this.isOn = true;
    this.#awaitEndOf(1);
  }

  #awaitEndOf(turn: number): void {
    this.#scheduler.soon(() => {
      this.isOn = this.#hasNewPieces && turn < gatherTurnsMax;
      this.#hasNewPieces = false;
      if (this.isOn) this.#awaitEndOf(turn + 1);
      else this.#ended();
    });
  }
}
