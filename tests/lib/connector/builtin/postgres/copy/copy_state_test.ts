import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import {
  afterGap,
  begin,
  cursorWith,
  firstState,
  follow,
  readAgain,
  stateOf,
  streamCursorOf,
  type TableMarks,
} from "../../../../../../lib/connector/builtin/postgres/copy/copy_state.ts";
import { postgresAgainKeysMax } from "../../../../../../lib/connector/builtin/postgres/limits.ts";

const marks: TableMarks = {
  id: 7,
  shape: 1,
  file: 1,
  altered: 1,
  labels: ["a"],
  partitions: [{ id: 8, file: 1 }],
};
const running = begin(follow(firstState("o"), [marks]), "p");

Deno.test("follow() copies again only if rows may have changed outside the WAL", () => {
  const queueAfter = (change: Partial<TableMarks>) =>
    follow(running, [{ ...marks, ...change }]).queue;
  assertStrictEquals(follow(running, [marks]), running);
  for (
    const harmless of [{ file: 2 }, { altered: 2 }, { labels: ["a", "b"] }, {
      partitions: [],
    }]
  ) assertEquals(queueAfter(harmless), []);
  for (
    const harmful of [
      { shape: 2 },
      { file: 2, altered: 2 },
      { labels: ["b"] },
      { partitions: [{ id: 8, file: 2 }] },
    ]
  ) assertEquals(queueAfter(harmful), [{ table: 7 }]);
  assertEquals(queueAfter({ partitions: [{ id: 9, file: 1 }] }), [
    { table: 7, partition: 9 },
  ]);
  assertEquals(follow(running, []).running, undefined);
});

Deno.test("readAgain() copies the table if there are too many keys", () => {
  const full = readAgain(running, 7, Array(postgresAgainKeysMax).fill(["1"]));
  assertEquals(full.queue, []);
  const { queue, again, running: rest } = readAgain(full, 7, [["2"]]);
  assertEquals([queue, again, rest], [[{ table: 7 }], [], undefined]);
});

Deno.test("afterGap() keeps positions rising when the server went back", () => {
  const { offset, tables, origin } = afterGap(running, 2 ** 45);
  assert(offset > 2 ** 45);
  assertEquals([tables, origin], [{}, "o"]);
});

Deno.test("a cursor has the state and the position in the stream", () => {
  const cursor = cursorWith(running, "a\nb@1:2:3");
  assertEquals([stateOf(cursor), streamCursorOf(cursor)], [
    running,
    "a\nb@1:2:3",
  ]);
  assertEquals([stateOf("a@1"), streamCursorOf("a\nb@1")], [
    undefined,
    "a\nb@1",
  ]);
});
