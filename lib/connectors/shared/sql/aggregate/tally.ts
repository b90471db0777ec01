// Pure: no I/O, no clock, no randomness.
/**
 * Adds up the events of one write, and then adds the result to what is stored.
 *
 * A batch brings `order-41206` and `order-41207` for shop "a". Its tally has 2 orders, and the page `order-41`.
 * The database has `205,206` on that page, and 2 orders in the shop's row. So this tally does not fit.
 * A second tally begins with the stored page. It takes 206 for a repeat, and has 1 order.
 * One transaction writes the page `205,206,207` and the row with 3 orders.
 * Most batches have no repeat. Their first tally fits, so no event is kept, and none is read under the lock.
 */
import type { Event, Group } from "./events.ts";
import type { Value } from "./options.ts";
import type { Changes, Page, Row, Stored } from "./store.ts";
import { Totals } from "./totals.ts";
import { isoText } from "./windows.ts";

/** What the database says about the events of a write. */
export interface Known {
  readonly pages: readonly Page[];
  /** The windows that end at this second or before are closed. */
  readonly closed: number | null;
}

export class Tally {
  repeats = 0;
  /** The unlisted events of closed windows. They are not counted. */
  readonly late: Event[] = [];
  hasLineage = false;
  readonly #values: readonly Value[];
  readonly #listed: ReadonlyMap<string, ReadonlySet<string>>;
  readonly #closed: number | null;
  readonly #pages = new Map<string, NewEntries>();
  /** A group whose events were all skipped has no totals. */
  readonly #groups = new Map<Group, Totals | undefined>();

  constructor(values: readonly Value[], known?: Known) {
    this.#values = values;
    this.#closed = known?.closed ?? null;
    this.#listed = new Map(
      known?.pages.map(([key, entries]) => [key, new Set(entries.split(","))]),
    );
  }

  /** The pages and rows to load. They also serve a second tally of the same events. */
  get keys(): { pages: string[]; groups: string[] } {
    const groups = Array.from(this.#groups.keys(), ({ key }) => key);
    return { pages: [...this.#pages.keys()], groups };
  }

  add(event: Event): void {
    const { place: { page, entry, hasLineage }, group } = event;
    let entries = this.#pages.get(page), totals = this.#groups.get(group);
    if (entries?.has(entry) || this.#listed.get(page)?.has(entry)) {
      this.#groups.set(group, totals);
      this.repeats++;
    } else if (isClosed(group, this.#closed)) this.late.push(event);
    else {
      if (!entries) this.#pages.set(page, entries = new NewEntries());
      if (!totals) this.#groups.set(group, totals = new Totals(this.#values));
      entries.add(entry, group.window?.end ?? 0);
      totals.add(event.inputs);
      this.hasLineage ||= hasLineage;
    }
  }

  /** True if no counted event is listed, or is in a closed window. */
  fits({ pages, closed }: Known): boolean {
    return !this.#groups.keys().some((group) => isClosed(group, closed)) &&
      !pages.some(([key, listed]) => {
        const entries = this.#pages.get(key);
        return listed.split(",").some((entry) => entries?.has(entry));
      });
  }

  /** The pages and rows that this tally changes. */
  addedTo(
    stored: Pick<Stored, "pages" | "states">,
    mark: string,
  ): Pick<Changes, "pages" | "rows"> {
    const before = new Map(stored.pages.map((page) => [page[0], page]));
    const pages = Array.from(this.#pages, ([key, { list, lastEnd }]): Page => {
      const [, listed, end = lastEnd] = before.get(key) ?? [];
      const entries = listed === undefined ? `${list}` : `${listed},${list}`;
      return [key, entries, Math.max(end, lastEnd)];
    });
    return { pages, rows: this.#rows(new Map(stored.states), mark) };
  }

  #rows(states: ReadonlyMap<string, string>, mark: string): Row[] {
    const texts = new Map<number, string>(), rows: Row[] = [];
    const textOf = (time: number) => texts.getOrInsertComputed(time, isoText);
    for (const [{ key, window, by }, totals] of this.#groups) {
      if (!totals) continue;
      const { state, values } = totals.addedTo(mark, states.get(key));
      const borders = window ? [textOf(window.start), textOf(window.end)] : [];
      const cells = [...borders, ...by, ...values, key, state];
      rows.push({ cells, isNew: !states.has(key) });
    }
    return rows;
  }
}

/** The entries that a write adds to a page. Most sources send them in rising order, which needs no set. */
class NewEntries {
  readonly list: string[] = [];
  lastEnd = -Infinity;
  #set: Set<string> | undefined;

  has(entry: string): boolean {
    if (!this.#set && entry > this.list.at(-1)!) return false;
    return (this.#set ??= new Set(this.list)).has(entry);
  }

  /** Before each entry but the first, the caller must ask `has`. */
  add(entry: string, end: number): void {
    this.list.push(entry);
    this.#set?.add(entry);
    this.lastEnd = Math.max(this.lastEnd, end);
  }
}

function isClosed({ window }: Group, closed: number | null): boolean {
  return closed !== null && window !== undefined && window.end <= closed;
}
