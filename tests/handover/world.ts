/** The time of the simulation, and the processes that live in it. A process can be paused and killed. */
import type { Clock } from "../../lib/base/clock.ts";
import type { Scheduler } from "../../lib/base/scheduler.ts";
import { VirtualTime } from "../fixtures/time/virtual_time.ts";

/** Promises get their turn this often. All delays of the simulation are multiples of it. */
export const tickMs = 10;

export class World {
  readonly time: VirtualTime = new VirtualTime();
  #hasWorked = false;

  get nowMs(): number {
    return this.time.monotonicMs();
  }

  after(ms: number, work: () => void): () => void {
    return this.time.after(ms, () => {
      this.#hasWorked = true;
      work();
    });
  }

  async pass(ms: number): Promise<void> {
    for (const untilMs = this.nowMs + ms; this.nowMs < untilMs;) {
      this.time.pass(tickMs);
      if (!this.#hasWorked) continue;
      this.#hasWorked = false;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  async until(what: string, holds: () => boolean, ms = 200_000): Promise<void> {
    for (const untilMs = this.nowMs + ms; !holds();) {
      if (this.nowMs > untilMs) throw new Error(`Timeout: waiting for ${what}`);
      await this.pass(tickMs);
    }
  }
}

/** Everything reaches a process through its timers. */
export class Process implements Clock, Scheduler {
  isDead = false;
  readonly #world: World;
  /** Defined while the process is paused. */
  #missed: (() => void)[] | undefined;

  constructor(world: World) {
    this.#world = world;
  }

  readonly nowMs = (): number => this.#world.time.nowMs();
  readonly monotonicMs = (): number => this.#world.nowMs;
  readonly soon = (work: () => void): void => void this.after(0, work);

  readonly after = (ms: number, work: () => void): () => void => {
    let isCancelled = false;
    const run = (): void => {
      if (this.#missed) this.#missed.push(run);
      else if (!isCancelled && !this.isDead) work();
    };
    const cancel = this.#world.after(ms, run);
    return () => {
      isCancelled = true;
      cancel();
    };
  };

  get isPaused(): boolean {
    return this.#missed !== undefined;
  }

  pause(): void {
    this.#missed = [];
  }

  resume(): void {
    const missed = this.#missed ?? [];
    this.#missed = undefined;
    for (const run of missed) this.#world.after(0, run);
  }
}
