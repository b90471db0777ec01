import { assert, assertEquals } from "@std/assert";
import {
  afterGap,
  afterRead,
  begin,
  copyAll,
  type CopyProgress,
  cursorWith,
  firstState,
  isWanted,
  nextChunkRows,
  progressOf,
  readAgain,
  streamCursorOf,
} from "../../../../lib/mirror/copy/progress.ts";
import { againKeysMax, chunkBytes } from "../../../../lib/mirror/limits.ts";

const running = begin<CopyProgress>({
  ...firstState("o"),
  tables: { 7: 0 },
  queue: [{ table: 7 }],
}, "p");

Deno.test("readAgain() copies the table if there are too many keys", () => {
  const full = readAgain(running, 7, Array(againKeysMax).fill(["1"]));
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
  assertEquals([progressOf(cursor), streamCursorOf(cursor)], [
    running,
    "a\nb@1:2:3",
  ]);
  assertEquals([progressOf("a@1"), streamCursorOf("a\nb@1")], [
    undefined,
    "a\nb@1",
  ]);
});

Deno.test("a chunk moves its copy on, unless the copy has been restarted", () => {
  const read = { of: running.running!, last: ["9"], isLast: false };
  assertEquals(afterRead(running, read, 3).running, {
    table: 7,
    since: "p",
    after: ["9"],
    rows: 3,
  });
  assertEquals(
    afterRead(running, { ...read, isLast: true }, 3).running,
    undefined,
  );
  const restarted = begin(copyAll(running), "q");
  assertEquals([isWanted(running, read), isWanted(restarted, read)], [
    true,
    false,
  ]);
});

Deno.test("nextChunkRows() follows the size of the rows, and grows by steps", () => {
  assertEquals([
    nextChunkRows(10, 10, 10, 500),
    nextChunkRows(100, 100, 10, 500),
    nextChunkRows(100, 100, 4 * chunkBytes, 500),
    nextChunkRows(100, 0, 0, 500),
  ], [80, 500, 25, 1]);
});
