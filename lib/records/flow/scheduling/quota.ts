// Pure: no I/O, no clock, no randomness.
/**
 * What the refusals of a replica have shown. A service that answers "busy" does not say what it counts: the records of
 * a call, the open calls, or the work in a time. So each refusal lowers the first of these that can be its cause.
 */
import { Ceiling } from "./ceiling.ts";
import {
  passesAfterTooLarge,
  passesAfterTooMany,
  usualRefusalsMax,
} from "./limits.ts";
import { type CountedCall, Pace } from "./pace.ts";

/** What a refusal is put down to. */
export type Excess = "records" | "calls" | "pace";

export class Quota {
  readonly records: Ceiling = new Ceiling();
  readonly pace: Pace = new Pace();
  /** The largest call that has passed, and that size before many refusals in a row made calls smaller. */
  #largest = 0;
  #largestBefore = 0;
  /** Calls in a row that were larger than all before. A quota of records that is used up allows few of them. */
  #growths = 0;
  /** The latest refusal, the number of other calls that were open then, and the calls that have passed since. */
  #refused: CountedCall | undefined;
  #excess: Excess | undefined;
  #callsMax = Infinity;
  #passes = 0;
  /** The usual time of a call, and the start of the latest one. */
  #callMs = 0;
  #beganMs = 0;

  /** Time until one more call is allowed beside these open ones. */
  waitMs(open: number, nowMs: number): number {
    const paceMs = this.pace.waitMs(nowMs), most = this.#callsMax;
    if (open === 0 || most === Infinity) return paceMs;
    if (open >= most + this.#passes) return Infinity;
    // Calls that end together must not begin together again, as a quota allows only small bursts.
    const apartMs = this.#callMs /
      (most + this.#passes / passesAfterTooMany + 2);
    const rounds = passesAfterTooMany / most + Math.log((open + 1) / most);
    const dueMs = Math.max(
      this.#beganMs + apartMs,
      open < most ? 0 : this.#refused!.endMs + rounds * this.#callMs,
    );
    return Math.max(paceMs, Math.floor(dueMs - nowMs));
  }

  began(call: CountedCall): void {
    this.#beganMs = call.startMs;
    this.pace.countFrom(call);
  }

  passed(call: CountedCall): void {
    const { records, startMs, endMs } = call, refused = this.#refused;
    const hasGrown = records > this.#largest, wasGrowing = this.#growths >= 3;
    this.#largest = Math.max(this.#largest, records);
    this.#callMs += (endMs - startMs - this.#callMs) / (this.#callMs ? 4 : 1);
    if (refused === undefined) return;
    this.#passes++;
    this.pace.passed(call);
    this.#growths = hasGrown ? this.#growths + 1 : 0;
    if (wasGrowing) this.pace.countsRecords = false;
    if (this.#excess === "records" && !wasGrowing) {
      // A smaller call has passed at once, so the size was the cause.
      this.pace.countsRecords = true;
      this.records.lower(Infinity, passesAfterTooLarge);
    } else if (this.#largestBefore > 0 && refused.records === 1) {
      // Even one record was too much, so the size was not the cause.
      this.records.value = this.#largest = this.#largestBefore;
    } else this.records.passed(records, 2 * records);
    this.#largestBefore = 0;
    this.#excess = undefined;
  }

  /** `others` counts the calls that are still open, and `before` the earlier refusals of the same records. */
  refused(call: CountedCall, others: number, before: number): Excess {
    const { records } = call, smaller = Math.ceil(records / 4);
    this.#refused = call;
    this.pace.countFrom(undefined);
    if (records > Math.max(1, this.#largest)) {
      const passes = this.pace.countsRecords ? passesAfterTooLarge : 2;
      this.records.lower(Math.max(this.#largest, smaller), passes);
      return this.#excess = "records";
    }
    if (before >= usualRefusalsMax && records > 1) {
      this.#largestBefore ||= this.#largest;
      this.records.lower(this.#largest = smaller, 1);
    }
    this.#callsMax = Math.max(1, others);
    this.#passes = 0;
    if (others === 0) this.pace.refused(call);
    return this.#excess = others > 0 ? "calls" : "pace";
  }
}
