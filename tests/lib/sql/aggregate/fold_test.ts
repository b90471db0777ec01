/** Goal: an event is counted, a repeat or late, and only a counted one changes anything. */
import { assertEquals } from "@std/assert";
import type { Event } from "../../../../lib/sql/aggregate/events.ts";
import { fold } from "../../../../lib/sql/aggregate/fold.ts";

function eventOf(page: string, entry: string, end: number): Event {
  const group = { key: `${end}`, window: { start: end - 1, end }, by: [] };
  return { i: 0, page, entry, hasLineage: false, group, inputs: [true] };
}

Deno.test("a page keeps its latest end, and a window closes at its end", () => {
  const fresh = eventOf("a", "7", 11), late = eventOf("c", "1", 10);
  const events = [
    eventOf("a", "5", 10),
    fresh,
    fresh,
    eventOf("b", "", 11),
    late,
  ];
  const stored = {
    pages: [["a", "5,6", 20], ["b", "", 11]],
    states: [["11", "[[2]]"]],
  } as const;
  const borders = ["1970-01-01T00:00:10Z", "1970-01-01T00:00:11Z"];
  assertEquals(fold([{ kind: "count" }], events, stored, 10), {
    pages: [["a", "5,6,7", 20]],
    rows: [{ cells: [...borders, "3", "11", "[[3]]"], isNew: false }],
    repeats: 3,
    late: [late],
  });
});
