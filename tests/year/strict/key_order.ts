/** Watches the order in which the sinks get the records of each key. */
import type { Order, Row, Tally } from "./orders.ts";

/** One key at one sink. */
interface Lane {
  readonly sink: string;
  /** The highest `n` that has arrived. */
  newest: number;
  last: Order;
  /** The latest row that has come for the first time. */
  latestNew?: Row;
}

export class KeyOrder {
  /** The rows whose first arrival was behind a newer row. */
  readonly disorders: string[] = [];
  readonly #lanes = new Map<string, Lane>();
  readonly #partsKeepOrder: boolean;

  constructor(partsKeepOrder: boolean) {
    this.#partsKeepOrder = partsKeepOrder;
  }

  /** The keys whose last record is not their newest. A target that replaces records then has an old value. */
  oldValues(sinks: readonly string[]): string[] {
    return [...this.#lanes]
      .filter(([, { sink, last, newest }]) =>
        sinks.includes(sink) && !last.hasNoPlace && last.row.n < newest
      ).map(([name, { last, newest }]) =>
        `${name} ends with ${last.row.n}, not ${newest}`
      );
  }

  /** `tally` has counted the row. */
  arrived(order: Order, row: Row, tally: Tally): void {
    const name = `key ${row.key} at ${tally.sink}`;
    const lane: Lane = this.#lanes.get(name) ??
      { sink: tally.sink, last: order, newest: row.n };
    this.#lanes.set(name, lane);
    lane.last = order;
    lane.newest = Math.max(lane.newest, row.n);
    // The part that a split adds can come first with a repeat of its order.
    if (tally.got === 1 && !tally.mayBeLate && tally.part < row.parts) {
      const { latestNew } = lane;
      if (latestNew && this.#isBefore(row, latestNew)) {
        this.disorders.push(`${row.n} came after ${latestNew.n}, ${name}`);
      }
      lane.latestNew = row;
    }
  }

  #isBefore(one: Row, other: Row): boolean {
    if (one.n !== other.n) return one.n < other.n;
    return this.#partsKeepOrder && one.part! < other.part!;
  }
}
