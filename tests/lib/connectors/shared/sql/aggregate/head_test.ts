/** Goal: the head remembers what could make an event count twice. */
import { assertEquals, assertMatch } from "@std/assert";
import type { Definition } from "../../../../../../lib/connectors/shared/sql/aggregate/definition.ts";
import {
  closedAt,
  firstHead,
  headConflict,
  withOrigins,
} from "../../../../../../lib/connectors/shared/sql/aggregate/head.ts";

const closingAfter = (ms?: number) =>
  ({ text: "{}", window: { close_after: ms } }) as Definition;
const open = closingAfter();
const from = (...sources: string[]) => ({ sources, edges: [] });

Deno.test("a source may come or go, but not take another's place, also in two steps", () => {
  const both = withOrigins(firstHead(open), from("a", "b"));
  assertEquals(headConflict(both, open, from("a", "b", "c")), undefined);
  assertEquals(headConflict(both, open, from("a")), undefined);
  const later = withOrigins(both, from("a"));
  assertMatch(`${headConflict(later, open, from("a", "c"))}`, /"b".*"c"/);
});

Deno.test("the closed time falls neither with the clock nor with the option", () => {
  const head = { ...firstHead(open), closed: 98 };
  const closed = (ms: number | undefined, now: number) =>
    closedAt(head, closingAfter(ms), now);
  assertEquals(
    [
      closed(1_000, 50),
      closed(9_000, 101),
      closed(undefined, 200),
      closed(1_000, 200),
    ],
    [98, 98, 98, 199],
  );
});
