// Pure: no I/O, no clock, no randomness.
/**
 * What the refusals of a replica have shown. A service that answers "busy" does not say what it counts: the records of
 * a call, the open calls, or the work in a time. So each refusal lowers the first of these that can be its cause.
 */
import { Ceiling } from "./ceiling.ts";
import { growthMax, refusedSizeDivisor, usualRefusalsMax } from "./limits.ts";
import { type CountedCall, Pace } from "./pace.ts";
import { SmallCalls } from "./small_calls.ts";

/** Calls that must pass after the refusal of a call that was too large, and of one call too many. A refusal wastes no work. */
const passesAfterTooLarge = 32;
const passesAfterTooMany = 3;
/** Records that must pass before a refused call is sent again at once, if that has not helped the last time. */
const recordsForChance = 50;
/** The weight of the latest call in the usual time of a call. */
const newTimeWeight = 0.25;

/** What a refusal is put down to. */
export type Excess = "records" | "calls" | "chance" | "pace";

export class Quota {
  readonly #records = new Ceiling();
  readonly pace: Pace = new Pace();
  readonly #smallCalls = new SmallCalls();
  /** The largest call that has passed, and the latest call that was too large. */
  #largest = 0;
  #tooLarge = Infinity;
  /** Refusals that may still be put down to chance. Each retry that passes at once earns more of them. */
  #chances = 0;
  /** The latest refusal, the number of other calls that were open then, and the calls that have passed since. */
  #refused: CountedCall | undefined;
  #excess: Excess | undefined;
  #callsMax = Infinity;
  #passes = 0;
  /** The usual time of a call, and the start of the latest one. */
  #callMs = 0;
  #beganMs = 0;

  get recordsMax(): number {
    return Math.min(this.#records.value, this.#smallCalls.recordsMax);
  }

  /** Time until one more call is allowed beside these open ones. */
  waitMs(open: number, nowMs: number): number {
    const paceMs = this.pace.waitMs(nowMs), most = this.#callsMax;
    if (open === 0 || most === Infinity) return paceMs;
    if (open >= most + this.#passes) return Infinity;
    const { endMs } = this.#refused!;
    // Calls that end together must not begin together again, as a quota allows only small bursts.
    const apartMs = this.#callMs /
      (most + this.#passes / passesAfterTooMany + 2);
    const rounds = passesAfterTooMany / most + Math.log((open + 1) / most);
    const dueMs = Math.max(
      this.#beganMs + apartMs,
      open < most ? 0 : endMs + rounds * this.#callMs,
    );
    return Math.max(paceMs, Math.floor(dueMs - nowMs));
  }

  began(call: CountedCall): void {
    this.#beganMs = call.startMs;
    this.pace.countFrom(call);
  }

  passed(call: CountedCall): void {
    const { records, startMs, endMs } = call;
    this.#largest = Math.max(this.#largest, records);
    this.#callMs += (endMs - startMs - this.#callMs) *
      (this.#callMs ? newTimeWeight : 1);
    if (this.#refused === undefined) return;
    this.#passes++;
    this.pace.passed(call);
    this.#smallCalls.passed(call);
    this.#resize(records, this.#refused.records);
    if (this.#excess === "chance") {
      this.#chances = Math.min(this.#chances + 2, usualRefusalsMax);
    } else if (this.#chances < 1) {
      this.#chances = Math.min(1, this.#chances + records / recordsForChance);
    }
    this.#excess = undefined;
  }

  /** `others` counts the calls that are still open, and `before` the earlier refusals of the same records. */
  refused(call: CountedCall, others: number, before: number): Excess {
    const { records } = call, smaller = Math.ceil(records / refusedSizeDivisor);
    this.#refused = call;
    this.pace.countFrom(undefined);
    if (records > Math.max(1, this.#largest)) {
      const passes = this.#countsRecords ? passesAfterTooLarge : 1;
      this.#records.lower(Math.max(this.#largest, smaller), passes);
      return this.#excess = "records";
    }
    if (before >= usualRefusalsMax && records > 1) {
      this.#records.lower(this.#largest = smaller, 1);
    } else if (others === 0 && records > 1 && this.#chances >= 1) {
      this.#chances--;
      return this.#excess = "chance";
    }
    this.#callsMax = Math.max(1, others);
    this.#passes = 0;
    if (others === 0) this.pace.refused(call);
    return this.#excess = others > 0 ? "calls" : "pace";
  }

  /** Notes that the latest refusal has asked for a pause. So it came from a quota, and not by chance. */
  askedToWait(): void {
    if (!this.#refused) return;
    this.#smallCalls.refused(this.#refused);
    // If the next call passes, the pause can be the cause, and not its size.
    if (this.#excess === "records") this.pace.refused(this.#refused);
    this.#excess = "pace";
  }

  get #countsRecords(): boolean {
    return this.#tooLarge < Infinity;
  }

  /** Calls grow quickly as long as their size does not seem to matter. */
  #resize(records: number, refused: number): void {
    if (this.#excess === "records" && records < refused) {
      // A smaller call has passed at once, so the size was the cause.
      this.#records.lower(Infinity, passesAfterTooLarge);
      this.#tooLarge = refused;
    } else if (records > this.#tooLarge) this.#tooLarge = Infinity;
    const growth = this.#countsRecords ? 2 : growthMax;
    this.#records.passed(records, growth * records);
  }
}
