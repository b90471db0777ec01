/**
 * A time that passes only while the routers work. Each tick needs a write to their log, which takes the CPU and the
 * disk. So a busy machine slows this time down, and a verdict that rests on it does not depend on the load.
 */
import { setTimeout } from "node:timers/promises";
import type { CheckpointClient } from "@conveyor/grpc";
import { until } from "../../fixtures/time/until.ts";

const tickMs = 250;
const pollMs = 50;
/** Routers that store nothing for so long, in real time, are broken. */
const stallMs = 300_000;

export class SiteTime implements Disposable {
  nowMs = 0;
  #isClosed = false;

  constructor(client: CheckpointClient, beforeTick: () => void) {
    void this.#tick(client, beforeTick);
  }

  async pass(ms: number): Promise<void> {
    await this.within(ms, () => false);
  }

  /** False if `holds` is still false after `ms` in which `progress` has not changed. */
  async within(
    ms: number,
    holds: () => boolean | Promise<boolean>,
    progress: () => number = () => 0,
  ): Promise<boolean> {
    let sinceMs = this.nowMs;
    let reached = progress();
    let isHeld = false;
    await until(async () => {
      if (reached !== progress()) [reached, sinceMs] = [progress(), this.nowMs];
      isHeld = await holds();
      return isHeld || this.nowMs - sinceMs > ms;
    }, { pollMs, stallMs, progress: () => this.nowMs });
    return isHeld;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
  }

  async #tick(client: CheckpointClient, beforeTick: () => void): Promise<void> {
    const checkpoint = { serviceId: "time", checkpointId: "tick" };
    while (!this.#isClosed) {
      await setTimeout(tickMs);
      beforeTick();
      // A router that is away stops the time.
      await client.saveCheckpoint(checkpoint)
        .then(() => this.nowMs += tickMs, () => {});
    }
  }
}
