/** Goal: an event is counted, a repeat or late, and only a counted one changes anything. */
import { assertEquals } from "@std/assert";
import type {
  Event,
  Group,
} from "../../../../../../lib/connectors/shared/sql/aggregate/events.ts";
import {
  type Known,
  Tally,
} from "../../../../../../lib/connectors/shared/sql/aggregate/tally.ts";

const endingAt = (end: number): Group => ({
  key: `${end}`,
  window: { start: end - 1, end },
  by: [],
});
const closed = endingAt(10), open = endingAt(11);
const stored = {
  pages: [["a", "5,6", 20], ["b", "", 11]],
  states: [["11", "[[2]]"]],
  closed: 10,
} as const;

/** The first letter of `id` is the page. */
function eventOf(id: string, group = open): Event {
  const place = { page: id[0]!, entry: id.slice(1), hasLineage: false };
  return { i: 0, place, group, inputs: [true] };
}

function tallyOf(events: readonly Event[], known?: Known): Tally {
  const tally = new Tally([{ kind: "count" }], known);
  for (const event of events) tally.add(event);
  return tally;
}

Deno.test("a page keeps its latest end, and a window closes at its end", () => {
  const late = eventOf("c1", closed);
  const fresh = ["a8", "a8", "a7", "a8", "a9", "a9", "b"].map((id) =>
    eventOf(id)
  );
  const tally = tallyOf([eventOf("a5", closed), ...fresh, late], stored);
  const borders = ["1970-01-01T00:00:10Z", "1970-01-01T00:00:11Z"];
  assertEquals(tally.addedTo(stored, "mark"), {
    pages: [["a", "5,6,8,7,9", 20]],
    rows: [{ cells: [...borders, "5", "11", '[[5],"mark"]'], isNew: false }],
  });
  assertEquals([tally.repeats, tally.late], [5, [late]]);
});

Deno.test("a first tally fits only without a listed or a late event", () => {
  const fits = (event: Event) => tallyOf([eventOf("a1"), event]).fits(stored);
  const events = [
    eventOf("a7"),
    eventOf("a6"),
    eventOf("b"),
    eventOf("c", closed),
  ];
  assertEquals(events.map(fits), [true, false, false, false]);
});

Deno.test("the row of a repeat is loaded, because the first event with its id can be late", () => {
  const { keys } = tallyOf([eventOf("c1", closed), eventOf("c1")]);
  assertEquals(keys, { pages: ["c"], groups: ["10", "11"] });
});
