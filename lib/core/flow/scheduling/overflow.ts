// Pure: no I/O, no clock, no randomness.
/**
 * Decides when the replicas in the own pod are too few for a stage, and how many it then wants.
 *
 * With `parallelism: auto`, the stage makes no more calls at once than one replica could answer in half of the
 * timeout.
 */

/** If records wait this long for a service in the own pod, other pods get calls too, for at least the second time. */
const overflowAfterMs = 500;
const overflowMs = 10_000;

export class Overflow {
  /** 0 while the own pod keeps up. */
  replicasWanted = 0;
  readonly #timeoutMs: number;
  readonly #longestCallMs: () => number;
  #untilMs = 0;

  constructor(timeoutMs: number, longestCallMs: () => number) {
    this.#timeoutMs = timeoutMs;
    this.#longestCallMs = longestCallMs;
  }

  /** All pods can overflow at once. Each replica then has as many calls as a stage makes, and they must end in time. */
  noteWait(waitedMs: number, nowMs: number): void {
    if (waitedMs >= overflowAfterMs) {
      const callMs = this.#longestCallMs() || waitedMs;
      this.replicasWanted = Math.floor(this.#timeoutMs / 2 / callMs);
      this.#untilMs = nowMs + overflowMs;
    } else if (nowMs >= this.#untilMs) this.replicasWanted = 0;
  }
}
