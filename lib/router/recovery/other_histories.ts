/**
 * The alert that a router has met one with another history. A refused router dials again and again, so
 * the alert ends by itself some time after the last refusal.
 */
import type { Clock } from "../../base/clock.ts";
import { log } from "../../base/log.ts";
import { type Metric, single } from "../../core/monitoring/sample.ts";

/** Time after the last refusal at which the alert of another history ends. It outlasts a slow look. */
export const otherHistoryLastsMs = 10_000;
/** Findings that the alert lists. */
const otherHistoriesMax = 16;

const advice = "Keep the side that has your pipelines. " +
  'If it has no leader, run "conveyor recover" on its router. ' +
  "Stop the routers of the other side, and let them join with empty data directories and new ids";

export class OtherHistories {
  readonly #clock: Clock;
  /** The time of the last refusal, by what is wrong. */
  readonly #seenMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `what` names the other router, and how it differs. */
  note(what: string): void {
    const present = this.#present();
    if (!present.includes(what)) {
      if (present.length >= otherHistoriesMax) return;
      log.error("Met a router with another history", { what, advice });
    }
    this.#seenMs.set(what, this.#clock.monotonicMs());
  }

  /** The line for the operator, if there is an alert. */
  get alert(): string | undefined {
    const present = this.#present().sort().join("; ");
    return present === ""
      ? undefined
      : `met a router with another history: ${present}. ${advice}`;
  }

  metric(): Metric {
    return single(
      "conveyor_other_history",
      "gauge",
      "Whether the node meets a router with another history: 1 or 0.",
      this.alert === undefined ? 0 : 1,
    );
  }

  #present(): string[] {
    const oldestMs = this.#clock.monotonicMs() - otherHistoryLastsMs;
    for (const [what, atMs] of this.#seenMs) {
      if (atMs < oldestMs) this.#seenMs.delete(what);
    }
    return [...this.#seenMs.keys()];
  }
}
