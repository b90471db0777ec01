import { assertEquals } from "@std/assert";
import { wordsOf } from "../../../../../../lib/connectors/connectors.ts";
import {
  cursorOf,
  firstPosition,
  positionIn,
} from "../../../../../../lib/connectors/shared/sql/query/position.ts";

Deno.test("a query's cursor keeps its stored form", () => {
  const cursor = String
    .raw`query:ab:12:{"floor":"5","nextFloor":{"value":"9","writers":"{3/4}"},"spans":"AQAAAAEAAAAC"}`;
  const position = {
    source: "ab",
    sent: 12,
    floor: "5",
    nextFloor: { value: "9", writers: "{3/4}" },
    spans: [{ count: 1, firstLow: 1, firstHigh: 2, low: 1, high: 2 }],
  };
  assertEquals([positionIn(cursor), cursorOf(position)], [position, cursor]);
  const wide = cursor.replace(/}$/, ',"width":3}');
  assertEquals(
    [positionIn(wide)?.width, cursorOf(positionIn(wide)!)],
    [3, wide],
  );
  assertEquals(positionIn("function:1:query:"), undefined);
});

Deno.test("the words of a query's cursor show a time, and no other value of a row", () => {
  const words = (more: object) =>
    wordsOf(cursorOf({ ...firstPosition("ab"), sent: 2, ...more }));
  assertEquals(
    [
      { floor: '"2026-01-31T08:00:00Z"' },
      { floor: '"ada@example.com"' },
      { floor: "17" },
      { endedMs: 1 },
    ].map(words),
    [
      "after 2 rows, with an overlap from 2026-01-31T08:00:00Z",
      "after 2 rows",
      "after 2 rows",
      "at the end of a result of 2 rows",
    ],
  );
});
