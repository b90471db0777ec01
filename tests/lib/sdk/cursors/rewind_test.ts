/** A rewind sends each settled record to the sinks that have asked for it, and no unread record is skipped. */
import { assertEquals } from "@std/assert";
import { placesOf } from "../../../../lib/connectors/connectors.ts";
import {
  openLegs,
  RewindRead,
  rewound,
} from "../../../../lib/sdk/cursors/rewind.ts";

const at = (offset, epoch = 1, topic = "a") =>
  `kafka:${topic}-1:0@${epoch}:${offset}`;
const ask = (progress, from, ...sinks) =>
  rewound(progress, {
    id: 1,
    from,
    sinks: sinks.length > 0 ? sinks : undefined,
  }, placesOf);

/** Reads `count` records in one batch, and describes its stretches. */
function read({ cursor, rewind }, count, cursorAfter) {
  return new RewindRead(cursor, rewind, placesOf).stretches(count, cursorAfter)
    ?.map(({ to, rewound }) =>
      `${to} ${rewound ? rewound.sinks ?? "all" : "new"}`
    );
}

Deno.test("a batch is divided at the last settled record", () => {
  const progress = ask({ cursor: at(9) }, at(5), "store");
  assertEquals(progress.cursor, at(5));
  assertEquals(read(progress, 6, (i) => at(6 + i)), ["4 store", "6 new"]);
  assertEquals(read(progress, 2, (i) => at(6 + i)), ["2 store"]);
});

Deno.test("the records up to the end of a buffer are marked, and go to all sinks", () => {
  const wanted = { id: 1, from: at(3), sinks: ["store"], end: at(7) };
  const progress = rewound({ cursor: at(5) }, wanted, placesOf);
  assertEquals(read(progress, 6, (i) => at(4 + i)), [
    "2 store",
    "4 all",
    "6 new",
  ]);
  const after = (offset) => ({ ...progress, cursor: at(offset) });
  assertEquals(read(after(6), 2, (i) => at(7 + i)), ["1 all", "2 new"]);
  assertEquals(read(after(7), 2, (i) => at(8 + i)), undefined);
});

Deno.test("a time after the cursor skips nothing", () => {
  for (const sinks of [["store"], []]) {
    const progress = ask({ cursor: at(5) }, at(9), ...sinks);
    assertEquals([progress.cursor, openLegs(progress, placesOf)], [at(5), []]);
  }
});

Deno.test("a second request takes nothing from the first", () => {
  const first = { ...ask({ cursor: at(9) }, at(2), "store"), cursor: at(6) };
  assertEquals(read(ask(first, at(4), "copy"), 6, (i) => at(5 + i)), [
    "2 copy",
    "5 store,copy",
    "6 new",
  ]);
  assertEquals(read(ask(first, at(8), "copy"), 4, (i) => at(7 + i)), [
    "2 store",
    "3 store,copy",
    "4 new",
  ]);
  const ended = ask({ ...first, cursor: at(10) }, at(4), "copy");
  assertEquals(read(ended, 7, (i) => at(5 + i)), ["6 copy", "7 new"]);
});

Deno.test("a request for all sinks replaces the others, and stops at the first unread record", () => {
  const first = ask({ cursor: at(9) }, at(2), "store");
  assertEquals(read(ask(first, at(7)), 3, (i) => at(8 + i)), [
    "2 all",
    "3 new",
  ]);
  assertEquals(ask(first, at(20)).cursor, at(9));
});

Deno.test("a record that uses the number of a lost one is new", () => {
  const progress = ask({ cursor: at(9) }, at(5), "store");
  assertEquals(read(progress, 3, (i) => at(6 + i, i === 0 ? 1 : 2)), [
    "1 store",
    "3 new",
  ]);
});

Deno.test("each topic has its own border", () => {
  const both = (a, b) => `a=${at(a)} b=${at(b, 1, "b")}`;
  const progress = ask({ cursor: both(9, 3) }, both(5, 7), "store");
  assertEquals(progress.cursor, both(5, 3));
  assertEquals(read(progress, 2, (i) => both(5, 4 + i)), ["2 new"]);
  assertEquals(read(progress, 5, (i) => both(6 + i, 3)), ["4 store", "5 new"]);
});
