// Pure: no I/O, no clock, no randomness.
/**
 * The credit of a source, in records. Routers count granted credit, and sources count received credit. Grants expire,
 * so that a disconnected source does not block others. The grant that expires first is used first.
 *
 * An expired grant reserves no room, but a router still honors it. The router cannot know when a record was sent, or
 * what the clock of its source showed then.
 */
import type { BackpressureLevel } from "../../../../proto/messages/source.ts";

/** Grants of a stream that expire separately. Further ones are added to the last. */
export const grantsKeptMax = 64;

interface Grant {
  left: number;
  untilMs: number;
}

/** Total credit of all sources, in records. */
export interface PromisedRoom {
  promisedRecords: number;
}

export class Credits {
  readonly #promised: PromisedRoom;
  readonly #grants: Grant[] = [];
  /** Credit that expired unused. */
  #expired = 0;

  constructor(promised: PromisedRoom = { promisedRecords: 0 }) {
    this.#promised = promised;
  }

  /** Number of records that the source can send now. */
  available(nowMs: number): number {
    this.#expire(nowMs);
    let available = 0;
    for (const { left } of this.#grants) available += left;
    return available;
  }

  /** Grants credit until `untilMs`. */
  grant(records: number, untilMs: number): void {
    if (records <= 0) return;
    this.#promised.promisedRecords += records;
    if (this.#grants.length < grantsKeptMax) {
      const before = this.#grants.findLastIndex((each) =>
        each.untilMs <= untilMs
      );
      this.#grants.splice(before + 1, 0, { left: records, untilMs });
      return;
    }
    const last = this.#grants[this.#grants.length - 1]!;
    last.left += records;
    last.untilMs = Math.max(last.untilMs, untilMs);
  }

  /** Uses credit for up to `records` records. Returns the number of records with credit. */
  spend(records: number, nowMs: number): number {
    this.#expire(nowMs);
    let spent = 0;
    while (spent < records && this.#grants.length > 0) {
      const grant = this.#grants[0]!;
      const taken = Math.min(grant.left, records - spent);
      spent += taken;
      grant.left -= taken;
      if (grant.left === 0) this.#grants.shift();
    }
    this.#promised.promisedRecords -= spent;
    return spent;
  }

  /** As `available`, with the expired credit. */
  unused(nowMs: number): number {
    return this.available(nowMs) + this.#expired;
  }

  /** As `spend`, and then uses expired credit for the remaining records. */
  honor(records: number, nowMs: number): number {
    const spent = this.spend(records, nowMs);
    const late = Math.min(records - spent, this.#expired);
    this.#expired -= late;
    return spent + late;
  }

  /** Extends all grants by the time in which the router did not read the source. */
  extend(ms: number): void {
    for (const grant of this.#grants) grant.untilMs += ms;
  }

  clear(): void {
    this.#expire(Infinity);
  }

  #expire(nowMs: number): void {
    while (this.#grants.length > 0 && this.#grants[0]!.untilMs <= nowMs) {
      const { left } = this.#grants.shift()!;
      this.#promised.promisedRecords -= left;
      this.#expired += left;
    }
  }
}

export interface GrantInputs {
  /** Limit for records in flight plus unused credit. */
  readonly window: number;
  readonly inFlight: number;
  readonly available: number;
  /** Number of records that the router can accept from the source. */
  readonly room: number;
}

/** Number of records to grant now. It is 0 if only a few more are possible, to save messages. */
export function grantNow(
  { window, inFlight, available, room }: GrantInputs,
): number {
  const grantable = Math.min(window - inFlight, room) - available;
  const isWorthIt = grantable >= Math.max(1, Math.min(window, room) / 4);
  return isWorthIt || available === 0 ? Math.max(0, grantable) : 0;
}

/** The answer to a request for credit. */
export interface CreditAnswer {
  readonly granted: number;
  /** Number of records that the router can still accept from the source. */
  readonly available: number;
  readonly expiresInMs: number;
  readonly level: BackpressureLevel;
}
