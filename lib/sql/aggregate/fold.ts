// Pure: no I/O, no clock, no randomness.
/**
 * Adds the events that the ledger does not list to their rows.
 *
 * The page of `order-41…` has the entries `205,206`, and the row of shop "a" has counted 2 orders.
 * A batch brings `order-41206` and `order-41207` for that shop. The first is a repeat.
 * The result is the page `205,206,207` and the row with 3 orders, which one transaction writes.
 * So the same batch changes nothing when it comes again, at any router.
 */
import type { Event, Group } from "./events.ts";
import type { Value } from "./options.ts";
import type { Page, Row, Stored } from "./store.ts";
import { Totals } from "./totals.ts";
import { isoText } from "./windows.ts";

export interface Folded {
  /** Only the pages and rows that have changed. */
  readonly pages: readonly Page[];
  readonly rows: readonly Row[];
  readonly repeats: number;
  /** The unlisted events of closed windows. They are not counted. */
  readonly late: readonly Event[];
}

interface OpenPage {
  readonly entries: Set<string>;
  lastEnd: number;
  isChanged: boolean;
}

/** The windows that end at `closed` or before are closed. */
export function fold(
  values: readonly Value[],
  events: readonly Event[],
  stored: Pick<Stored, "pages" | "states">,
  closed: number | null,
): Folded {
  const pages = new Map<string, OpenPage>(), totals = new Map<Group, Totals>();
  for (const [key, text, lastEnd] of stored.pages) {
    const entries = new Set(text.split(","));
    pages.set(key, { entries, lastEnd, isChanged: false });
  }
  const states = new Map(stored.states), late: Event[] = [];
  const storedTotals = ({ key }: Group) => new Totals(values, states.get(key));
  let repeats = 0;
  for (const event of events) {
    const page = pages.getOrInsertComputed(event.page, emptyPage);
    const end = event.group.window?.end ?? 0;
    if (page.entries.has(event.entry)) repeats++;
    else if (closed !== null && end <= closed) late.push(event);
    else {
      page.entries.add(event.entry);
      page.lastEnd = Math.max(page.lastEnd, end);
      page.isChanged = true;
      totals.getOrInsertComputed(event.group, storedTotals).add(event.inputs);
    }
  }
  return {
    pages: [...pages].filter(([, page]) => page.isChanged)
      .map(([key, page]) => [key, [...page.entries].join(), page.lastEnd]),
    rows: rowsOf(totals, states),
    repeats,
    late,
  };
}

function emptyPage(): OpenPage {
  return { entries: new Set(), lastEnd: -Infinity, isChanged: false };
}

function rowsOf(
  changed: ReadonlyMap<Group, Totals>,
  states: ReadonlyMap<string, string>,
): Row[] {
  const texts = new Map<number, string>();
  const textOf = (time: number) => texts.getOrInsertComputed(time, isoText);
  return Array.from(changed, ([{ key, window, by }, totals]) => {
    const { state, values } = totals.written();
    const borders = window ? [textOf(window.start), textOf(window.end)] : [];
    const cells = [...borders, ...by, ...values, key, state];
    return { cells, isNew: !states.has(key) };
  });
}
