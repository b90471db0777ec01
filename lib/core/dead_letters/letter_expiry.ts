/**
 * Deletes the dead letters that have expired, and counts them. It warns of them beforehand, in the log
 * and in a metric, so that an operator can still replay them.
 */
import type { Clock } from "../../base/clock.ts";
import { log } from "../../base/log.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import type { Metric } from "../monitoring/sample.ts";
import type { ExpiringLetters } from "./letter.ts";
import type { IndexedLetter, LetterIndex } from "./letter_index.ts";
import { withExpiring } from "./letter_tally.ts";

/** Time between checks for expired dead letters. */
export const letterSweepMs = 10_000;
/** Time between log lines about the expiring dead letters of a pipeline. */
const letterExpiryLogMs = 60 * 60_000;
/** Pipelines with a counter of expired dead letters. The counter that has rested longest is removed. */
const expiredPipelinesMax = 10_000;

export interface LetterExpiryParts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly index: Pick<LetterIndex, "expiryMsOf" | "mayExpire">;
  /** The dead letters that have not expired. */
  readonly slices: () => AsyncIterable<readonly IndexedLetter[]>;
  /** Deletes the expired dead letters, and yields them in slices. */
  readonly removeExpired: () => AsyncIterable<readonly IndexedLetter[]>;
}

export class LetterExpiry {
  readonly #parts: LetterExpiryParts;
  /** All three are by pipeline id. */
  #expiring: ReadonlyMap<string, ExpiringLetters> = new Map();
  #warnedMs: ReadonlyMap<string, number> = new Map();
  readonly #expired: Map<string, number> = new Map();
  #cancel: () => void;
  #sweeping: Promise<void> | undefined;
  #isClosed = false;

  constructor(parts: LetterExpiryParts) {
    this.#parts = parts;
    this.#cancel = this.#sweepLater();
  }

  /** As of the latest sweep, by pipeline id. */
  get expiring(): ReadonlyMap<string, ExpiringLetters> {
    return this.#expiring;
  }

  metrics(): Metric[] {
    const samples = (valueOf: (pipelineId: string) => number | undefined) =>
      Array.from(
        new Set([...this.#expiring.keys(), ...this.#expired.keys()]),
        (pipeline) => ({ labels: { pipeline }, value: valueOf(pipeline) ?? 0 }),
      );
    return [{
      name: "conveyor_dead_letters_expiring",
      kind: "gauge",
      help: "Dead letters on the node that will soon expire.",
      samples: samples((id) => this.#expiring.get(id)?.count),
    }, {
      name: "conveyor_dead_letters_expired_total",
      kind: "counter",
      help: "Dead letters that the node has deleted because of their age.",
      samples: samples((id) => this.#expired.get(id)),
    }];
  }

  /** Deletes all dead letters that have expired by now. */
  async removeExpired(): Promise<void> {
    if (!this.#parts.index.mayExpire) return;
    const counts = new Map<string, number>();
    try {
      for await (const removed of this.#parts.removeExpired()) {
        for (const { kind: { pipelineId } } of removed) {
          counts.set(pipelineId, (counts.get(pipelineId) ?? 0) + 1);
        }
      }
    } finally {
      for (const [pipeline, removed] of counts) this.#count(pipeline, removed);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel();
    await this.#sweeping;
  }

  #count(pipeline: string, removed: number): void {
    log.warn("Expired dead letters deleted", { pipeline, removed });
    const before = this.#expired.get(pipeline) ?? 0;
    this.#expired.delete(pipeline);
    this.#expired.set(pipeline, before + removed);
    if (this.#expired.size > expiredPipelinesMax) {
      this.#expired.delete(this.#expired.keys().next().value!);
    }
  }

  #sweepLater(): () => void {
    return this.#parts.scheduler.after(letterSweepMs, () => {
      this.#sweeping = this.removeExpired().then(() => this.#warn())
        .catch((error) => {
          if (this.#isClosed) return;
          log.warn("Cannot delete expired dead letters, trying again later", {
            error,
          });
        }).finally(() => {
          if (!this.#isClosed) this.#cancel = this.#sweepLater();
        });
    });
  }

  async #warn(): Promise<void> {
    const { clock, index, slices } = this.#parts;
    const expiring = new Map<string, ExpiringLetters>();
    for await (const letters of index.mayExpire ? slices() : []) {
      const nowMs = clock.nowMs();
      for (const letter of letters) {
        const { pipelineId } = letter.kind;
        const sum = withExpiring(
          expiring.get(pipelineId),
          letter.lastFailureMs,
          index.expiryMsOf(letter),
          nowMs,
        );
        if (sum) expiring.set(pipelineId, sum);
      }
    }
    const nowMs = clock.monotonicMs();
    const warnedMs = new Map<string, number>();
    for (const [pipeline, { count, firstMs }] of expiring) {
      const lastMs = this.#warnedMs.get(pipeline) ?? -Infinity;
      const isDue = nowMs - lastMs >= letterExpiryLogMs;
      warnedMs.set(pipeline, isDue ? nowMs : lastMs);
      if (!isDue) continue;
      log.warn("Dead letters expire soon: replay or discard them", {
        pipeline,
        letters: count,
        first: new Date(firstMs).toISOString(),
      });
    }
    this.#expiring = expiring;
    this.#warnedMs = warnedMs;
  }
}
