// Pure: no I/O, no clock, no randomness.
/**
 * A rewind reads settled records again, for some sinks. It is stored with the cursor of each partition, so one save
 * moves both. A reader with a rewind is an ordinary reader, which keeps the order.
 *
 *   cursor 900                                                       all sinks have the records up to 900
 *   "from 500 for store"   cursor 500, until 900, store after 500    501 to 900 go to store, later ones to all sinks
 *   the read goes on       cursor 700
 *   "from 600 for copy"    cursor 600, until 900, store after 700,   601 to 700 go to copy, 701 to 900 to both
 *                          copy after 600
 *
 * Store must get the rest although the second request does not name it. Otherwise it would keep old values.
 */
import type { Rewound } from "../../core/flow/acks/inbound_batch.ts";

/** Where a cursor is in one log, such as the partition of a topic. */
export interface LogPlace {
  readonly log: string;
  /** Grows with each record. */
  readonly number: bigint;
  /** Set if the server can use a number again. The later record then has a higher era. */
  readonly era?: bigint | undefined;
  /** The part of the cursor for this log. Parts with spaces between them make a cursor. */
  readonly part: string;
}

/** Empty for the cursor of another connector. */
export type PlacesOf = (cursor: string) => readonly LogPlace[];

/** The records after `from` go to these sinks again. Without `sinks`, they go to all. */
export interface Leg {
  readonly from: string;
  readonly sinks?: readonly string[] | undefined;
}

export interface Rewind {
  /** The id of the latest request. */
  readonly id: number;
  /** The furthest cursor that the partition has had. */
  readonly until: string;
  readonly legs: readonly Leg[];
  /** The end of a buffer at the request. Behind a blocked record, records between `until` and this can have arrived. */
  readonly end?: string | undefined;
}

export interface Progress {
  readonly cursor: string;
  readonly rewind?: Rewind | undefined;
}

/** The records of a batch before the index `to`, and after the previous stretch. */
export interface Stretch {
  readonly to: number;
  readonly rewound?: Rewound | undefined;
}

/** Carries out a request. It never skips an unread record. A request for all sinks replaces the earlier ones. */
export function rewound(
  { cursor, rewind }: Progress,
  { id, end = rewind?.end, ...leg }: Leg & Pick<Rewind, "id" | "end">,
  placesOf: PlacesOf,
): Required<Progress> {
  const choose =
    (isBetter: (other: LogPlace, own: LogPlace) => boolean) =>
    (own: string, other: string): string =>
      placesOf(own).map((place) => {
        const rival = placeIn(placesOf(other), place);
        return (rival && isBetter(rival, place) ? rival : place).part;
      }).join(" ") || own;
  const later = choose(covers);
  const earlier = choose((other, own) => other.number < own.number);
  const until = later(cursor, rewind?.until ?? cursor);
  const open = leg.sinks ? openLegs({ cursor, rewind }, placesOf) : [];
  const legs = open.map((each) => ({
    ...each,
    from: later(cursor, each.from),
  }));
  return {
    cursor: earlier(leg.sinks ? cursor : until, leg.from),
    rewind: { id, until, legs: [...legs, leg], ...end && { end } },
  };
}

/** Empty once the cursor has passed all settled records. */
export function openLegs(
  { cursor, rewind }: Progress,
  placesOf: PlacesOf,
): readonly Leg[] {
  return rewind && isBefore(cursor, rewind.until, placesOf) ? rewind.legs : [];
}

function isBefore(cursor: string, border: string, placesOf: PlacesOf): boolean {
  const ends = placesOf(border);
  return placesOf(cursor).some((place) => {
    const end = placeIn(ends, place);
    return end && end.number > place.number && covers(end, place);
  });
}

/** Follows the cursors of one read, and finds its settled records. */
export class RewindRead {
  readonly #rewind: Rewind;
  readonly #placesOf: PlacesOf;
  /** Undefined once the read has passed all records that can have arrived. */
  #cursor: string | undefined;

  constructor(cursor: string, rewind: Rewind, placesOf: PlacesOf) {
    this.#rewind = rewind;
    this.#placesOf = placesOf;
    this.#moveTo(cursor);
  }

  /** Notes a cursor without a record. */
  skip(cursor: string): void {
    if (this.#cursor !== undefined) this.#moveTo(cursor);
  }

  /** Divides the next batch, whose records are of one log. Undefined if all are new. */
  stretches(
    count: number,
    cursorAfter: (i: number) => string,
  ): Stretch[] | undefined {
    if (this.#cursor === undefined) return undefined;
    const placesOf = this.#placesOf;
    const { id, until, legs, end = until } = this.#rewind;
    const before = placesOf(this.#cursor);
    const after = cursorAfter(count - 1);
    this.#moveTo(after);
    const moved = placesOf(after)
      .find((place) => place.number !== placeIn(before, place)?.number);
    if (!moved) return undefined;
    const countUpTo = (cursor: string, test: typeof covers): number => {
      const border = placeIn(placesOf(cursor), moved);
      return border
        ? leading(
          count,
          (i) => test(border, placeIn(placesOf(cursorAfter(i)), moved)!),
        )
        : 0;
    };
    const settled = countUpTo(until, covers);
    const starts = legs.map(({ from }) => countUpTo(from, reaches));
    const older = Math.max(settled, countUpTo(end, covers));
    const borders = starts.filter((to) => to < settled);
    const ends = [...new Set([...borders, settled, older, count])]
      .filter((to) => to > 0);
    return ends.sort((a, b) => a - b).map((to) => {
      if (to > older) return { to };
      if (to > settled) {
        return { to, rewound: { id, sinks: undefined, isUnsettled: true } };
      }
      const sinks = sinksOf(legs.filter((_, at) => starts[at]! < to));
      return { to, rewound: { id, sinks } };
    });
  }

  #moveTo(cursor: string): void {
    const { until, end = until } = this.#rewind;
    const isOpen = [until, end]
      .some((border) => isBefore(cursor, border, this.#placesOf));
    this.#cursor = isOpen ? cursor : undefined;
  }
}

/** Undefined for all sinks. */
export function sinksOf(legs: readonly Leg[]): readonly string[] | undefined {
  if (legs.some(({ sinks }) => !sinks)) return undefined;
  return [...new Set(legs.flatMap(({ sinks }) => sinks!))];
}

function placeIn(
  places: readonly LogPlace[],
  { log }: LogPlace,
): LogPlace | undefined {
  return places.find((each) => each.log === log);
}

function reaches(border: LogPlace, place: LogPlace): boolean {
  return place.number <= border.number;
}

/** True if a read up to `border` has had the record at `place`, and not a lost one with the same number. */
function covers(border: LogPlace, place: LogPlace): boolean {
  const isLaterEra = border.era !== undefined && (place.era ?? 0n) > border.era;
  return reaches(border, place) && !isLaterEra;
}

/** Counts the leading indexes that pass the test. After an index fails, each later index must fail too. */
function leading(count: number, test: (i: number) => boolean): number {
  let low = 0;
  for (let high = count; low < high;) {
    const middle = (low + high) >>> 1;
    if (test(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
