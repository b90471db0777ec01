// Pure: no I/O, no clock, no randomness.
/**
 * The pace at which a run settles records, and the time that it still needs. Records settle in batches, so the pace
 * is measured from one batch to another. Only the later half of the run counts, because the first calls are small.
 *
 * A sink settles 50 of 1,000 records at 10 s, at 20 s and at 30 s. That is 5 a second. At 34 s, 166 s are left.
 */
import { paceKnownMs } from "./limits.ts";

/** The time left follows from the pace of at most this time. */
const paceWindowMs = 300_000;

export interface Forecast {
  readonly perSecond: number;
  /** Undefined if the total is not known, or if the pace is changing much. */
  readonly leftMs: number | undefined;
}

interface Step {
  readonly atMs: number;
  readonly settled: number;
}

/** So many steps give two paces to compare. */
const stepsMin = 3;
/** A pace or a pause that differs by more than this factor is a change, and no noise. */
const noise = 2;

export class Pace {
  readonly #steps: Step[] = [];
  #startMs: number | undefined;

  observe(atMs: number, settled: number): void {
    const steps = this.#steps;
    if (settled <= (steps.at(-1)?.settled ?? 0)) return;
    steps.push({ atMs, settled });
    const halfMs = (atMs - (this.#startMs ??= atMs)) / 2;
    const fromMs = atMs - Math.min(paceWindowMs, Math.max(paceKnownMs, halfMs));
    while (steps.length > stepsMin && steps[1]!.atMs <= fromMs) steps.shift();
  }

  /** Undefined at the start, and while the run stands still. */
  forecast(nowMs: number, total: number | undefined): Forecast | undefined {
    const steps = this.#steps;
    if (steps.length < stepsMin) return undefined;
    const first = steps[0]!, last = steps.at(-1)!;
    if (last.atMs - first.atMs < paceKnownMs) return undefined;
    const pauses = steps.slice(1).map(({ atMs }, n) => atMs - steps[n]!.atMs);
    const quietMs = nowMs - last.atMs;
    if (quietMs > noise * Math.max(paceKnownMs, ...pauses)) return undefined;
    const middle = steps[steps.length >> 1]!, pace = paceOf(first, last);
    const trend = paceOf(middle, last) / paceOf(first, middle);
    const isSteady = trend <= noise && trend >= 1 / noise;
    const leftMs = isSteady && total !== undefined
      ? Math.max(0, (total - last.settled) / pace - quietMs)
      : undefined;
    return { perSecond: 1_000 * pace, leftMs };
  }
}

/** In records for each ms. */
function paceOf(from: Step, to: Step): number {
  return (to.settled - from.settled) / (to.atMs - from.atMs);
}
