/** Sends the orders of a line, until they are acked. */
import { pause } from "../../../lib/base/pause.ts";
import type { Feed } from "./feeds.ts";
import type { Order } from "./orders.ts";
import { type Features, isRead } from "./plan.ts";

export const attemptPauseMs = 250;

export class Producer {
  constructor(
    private readonly feed: Feed,
    private readonly features: Features,
    private readonly closed: AbortSignal,
    private readonly onRefusal: (error: unknown) => void,
  ) {}

  /** Tries until each order is acked, or until the caller leaves. */
  async pump(orders: readonly Order[], leave?: AbortSignal): Promise<void> {
    const signal = leave ? AbortSignal.any([leave, this.closed]) : this.closed;
    await this.attempt(orders, signal);
    while (!signal.aborted && orders.some((it) => !it.isAcked)) {
      await pause(attemptPauseMs, signal);
      if (!signal.aborted) await this.attempt(orders, signal);
    }
  }

  async attempt(orders: readonly Order[], signal: AbortSignal): Promise<void> {
    const open = isRead(this.features)
      ? orders
      : orders.filter((it) => !it.isAcked);
    if (open.length === 0) return;
    await this.feed.attempt(open, signal).catch(this.onRefusal);
  }
}
