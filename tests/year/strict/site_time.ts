/**
 * A time that passes only while the routers work. Each tick needs a write to their log, which takes the CPU and the
 * disk. So a busy machine slows this time down, and a verdict that rests on it does not depend on the load.
 */
import type { CheckpointClient } from "@conveyor/grpc";
import { pause } from "../../../lib/base/pause.ts";
import { until } from "../../fixtures/time/until.ts";

const tickMs = 250;
const pollMs = 50;
/** Routers that store nothing for so long, in real time, are broken. */
const stallMs = 300_000;

export class SiteTime implements Disposable {
  nowMs = 0;
  readonly #closed = new AbortController();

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
    this.#closed.abort();
  }

  async #tick(client: CheckpointClient, beforeTick: () => void): Promise<void> {
    const checkpoint = { serviceId: "time", checkpointId: "tick" };
    const { signal } = this.#closed;
    while (true) {
      await pause(tickMs, signal);
      if (signal.aborted) return;
      beforeTick();
      // A router that is away stops the time.
      await client.saveCheckpoint(checkpoint)
        .then(() => this.nowMs += tickMs, () => {});
    }
  }
}
