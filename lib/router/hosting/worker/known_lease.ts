/**
 * The lease of the router, as a Worker knows it. Each thread has its own monotonic clock, so the Worker asks for the
 * time that is left, and counts it from before its question. It asks again when that time is over.
 */
import { type Clock, systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";

/** A Worker asks its router for the lease again after this time, even if more of the lease was left. */
const knownLeaseMsMax = 2_000;

export class KnownLease {
  readonly #askLeftMs: (id: string) => Promise<number>;
  readonly #clock: Clock;
  #known = { id: "", untilMs: -Infinity };

  constructor(
    askLeftMs: (id: string) => Promise<number>,
    clock: Clock = systemClock,
  ) {
    this.#askLeftMs = askLeftMs;
    this.#clock = clock;
  }

  /** The `checkLease` of a call. */
  checkOf(id: string | undefined): (() => Promise<void>) | undefined {
    return id === undefined ? undefined : () => this.#check(id);
  }

  async #check(id: string): Promise<void> {
    for (;;) {
      const nowMs = this.#clock.monotonicMs();
      if (this.#known.id === id && nowMs < this.#known.untilMs) return;
      const leftMs = await this.#askLeftMs(id);
      if (leftMs <= 0) {
        throw new ConveyorError(
          Code.Unavailable,
          "Cannot write records: the lease of this router has ended",
        );
      }
      this.#known = { id, untilMs: nowMs + Math.min(leftMs, knownLeaseMsMax) };
    }
  }
}
