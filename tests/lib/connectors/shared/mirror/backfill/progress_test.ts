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
  nextGroup,
  progressOf,
  readAgain,
  streamCursorOf,
} from "../../../../../../lib/connectors/shared/mirror/backfill/progress.ts";
import {
  againKeysMax,
  copyGroupRows,
  copyGroupTables,
} from "../../../../../../lib/connectors/shared/mirror/limits.ts";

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
  assertEquals(
    [progressOf(cursor), streamCursorOf(cursor)],
    [JSON.parse(JSON.stringify(running)), "a\nb@1:2:3"],
  );
  assertEquals(
    [progressOf("a@1"), streamCursorOf("a\nb@1")],
    [undefined, "a\nb@1"],
  );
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
  assertEquals(
    [isWanted(running, read), isWanted(restarted, read)],
    [true, false],
  );
});

const queued: CopyProgress = {
  ...firstState("o"),
  tables: { 1: 0, 2: 0, 3: 0 },
  queue: [{ table: 1 }, { table: 2 }, { table: 3, partition: 30 }],
};

Deno.test("nextGroup() takes small tables together, and a large one alone", () => {
  const sizeOf = (rows: (number | undefined)[], state = queued) =>
    nextGroup(state, (id) => rows[id - 1]).length;
  const twice = [{ table: 3, partition: 30 }, { table: 3, partition: 31 }];
  const many = Array.from({ length: 500 }, (_, table) => ({ table }));
  assertEquals(
    [
      sizeOf([0, 0, 0]),
      sizeOf([copyGroupRows, 0, 1]),
      sizeOf([copyGroupRows + 1, 0, 0]),
      sizeOf([0, undefined, 0]),
      sizeOf([0, 0, 0], begin(queued, "p")),
      sizeOf([0, 0, 0], { ...queued, queue: twice }),
      nextGroup({ ...queued, queue: many }, () => 0).length,
    ],
    [3, 2, 1, 1, 0, 1, copyGroupTables],
  );
});

Deno.test("a cursor has the later copies of a group in its queue, as each release reads it", () => {
  const group = readAgain(begin(queued, "p", 3), 2, [["5"]]);
  assertEquals(progressOf(cursorWith(group, "")), {
    ...queued,
    running: { table: 1, since: "p", rows: 0 },
    queue: queued.queue.slice(1),
  });
  const next = afterRead(group, { of: group.running!, isLast: true }, 1);
  assertEquals(progressOf(cursorWith(next, "")), {
    ...queued,
    running: { table: 2, since: "p", rows: 0 },
    queue: queued.queue.slice(2),
    again: [{ table: 2, key: ["5"] }],
  });
});
