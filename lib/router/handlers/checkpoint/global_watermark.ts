/**
 * The lowest watermark of all partitions that still report. Each search takes time for every
 * partition, so with many partitions the last result is reused for a moment.
 *
 * After a start, every partition counts until it has had time to report again. The restarted router
 * has no reports yet, and the first one must not raise the watermark past the others.
 */
import type { Clock } from "../../../base/clock.ts";
import { SteadyClock } from "../../../base/steady_clock.ts";
import type {
  KnownWatermark,
  WatermarksView,
} from "../../../core/cluster/state/watermarks.ts";
import type { Reach } from "../../../core/net/access/reach.ts";

/** Time without a report after which a partition no longer holds back the global watermark. */
export const watermarkIdleMs = 60_000;
/** With more partitions than the first number, the global watermark is reused for the second. */
const globalWatermarkScanMax = 1_000;
const globalWatermarkFreshMs = 100;

interface Search {
  readonly found: KnownWatermark | undefined;
  readonly atMs: number;
}

export class GlobalWatermark {
  readonly #clock: SteadyClock;
  readonly #startMs: number;
  /** By the patterns of a token. */
  readonly #last = new Map<string, Search>();

  constructor(clock: Clock) {
    this.#clock = new SteadyClock(clock);
    this.#startMs = clock.monotonicMs();
  }

  /** The lowest watermark of the active partitions in reach; undefined if none is active. */
  of(watermarks: WatermarksView, reach?: Reach): KnownWatermark | undefined {
    const nowMs = this.#clock.monotonicMs();
    const key = `${reach?.patterns ?? ""}`;
    const last = this.#last.get(key);
    const fresh = last && nowMs - last.atMs < globalWatermarkFreshMs;
    if (fresh && watermarks.size > globalWatermarkScanMax) return last.found;
    const idleSinceMs = this.#clock.nowMs() - watermarkIdleMs;
    const isSettled = nowMs - this.#startMs >= watermarkIdleMs;
    const found = watermarks.global(
      isSettled ? idleSinceMs : -Infinity,
      reach && ((sourceId) => reach.has(sourceId)),
    );
    this.#last.set(key, { found, atMs: nowMs });
    return found;
  }
}
