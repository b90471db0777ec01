// Pure: no I/O, no clock, no randomness.
/**
 * Finds the time between two calls that a quota allows. At each refusal the quota is used up, so the calls that pass
 * between two refusals show its rate. The stage keeps that rate, and then gets faster until the next refusal.
 */

/** Accepted calls in a row after which the pace has doubled. */
const paceDoublingCalls = 24;
/** Large calls get there up to this many times sooner. */
const paceHurryMax = 3;
/** A gap grows by at most this factor at a time. */
const paceStepMax = 1.3;
/** Beyond this many times its first value, the gap is measured again. */
const paceBelievedFactor = 3;
/** The first pause after a refusal is the gap divided by this. */
const pausesInGap = 4;
/** Longest gap between two calls. Refusals that are rarer cost nothing. */
const paceMsMax = 5_000;

export interface CountedCall {
  readonly records: number;
  readonly startMs: number;
  readonly endMs: number;
}

export class Pace {
  /** The measured time for a call, or 0 if calls have no pace. */
  #gapMs = 0;
  /** A longer gap is not believed. It comes from an outage, a lack of records, or refusals that no pace can avoid. */
  #gapMsMax = 0;
  /** The first and the last of the refusals since a call has passed. */
  #refusals: { readonly firstMs: number; readonly lastMs: number } | undefined;
  /** When a call passed after the refusals before those, and what has passed since. */
  #resumedMs: number | undefined;
  #passes = 0;
  #latest: CountedCall | undefined;

  /** Time until the next call is due. */
  waitMs(nowMs: number): number {
    if (this.#gapMs === 0 || !this.#latest) return 0;
    const { startMs, records } = this.#latest;
    // A refusal costs less for each record if calls are large, so these get faster sooner.
    const progress = this.#passes * Math.min(Math.sqrt(records), paceHurryMax);
    const speed = 1 + (progress / paceDoublingCalls) ** 3;
    const gapMs = Math.min(this.#gapMs, paceMsMax) /
      speed;
    return Math.max(0, Math.floor(startMs + gapMs - nowMs));
  }

  /** The pause after this many refusals in a row. Undefined if calls have no pace. */
  pauseMs(refusals: number): number | undefined {
    if (this.#gapMs === 0) return undefined;
    return Math.min(this.#gapMs, paceMsMax) / pausesInGap *
      2 ** Math.max(0, refusals - 2);
  }

  /** Counts the next gap from this call. Without one, the next call is due at once. */
  countFrom(call: CountedCall | undefined): void {
    this.#latest = call;
  }

  passed({ startMs }: CountedCall): void {
    if (this.#refusals) {
      const { firstMs, lastMs } = this.#refusals;
      // The quota had room again at some time within the last pause.
      this.#measure((lastMs + startMs) / 2, startMs - firstMs);
      this.#refusals = undefined;
      this.#resumedMs = startMs;
      this.#passes = 0;
    }
    this.#passes++;
  }

  refused({ startMs }: CountedCall): void {
    this.#refusals = { firstMs: startMs, ...this.#refusals, lastMs: startMs };
  }

  #measure(untilMs: number, waitedMs: number): void {
    if (this.#resumedMs === undefined) return;
    const gapMs = (untilMs - this.#resumedMs) / this.#passes;
    if (this.#gapMs === 0) {
      this.#gapMsMax = paceBelievedFactor * Math.min(gapMs, waitedMs);
    }
    // Pauses for other reasons are in the time too, so a gap grows in steps.
    const stepMs = paceStepMax * this.#gapMs || Infinity;
    this.#gapMs = gapMs <= this.#gapMsMax ? Math.min(gapMs, stepMs) : 0;
  }
}
