import { assertEquals } from "@std/assert";
import type { CopyState } from "../../../../../lib/connectors/mysql/backfill/copy_state.ts";
import {
  afterCascade,
  isExact,
  queueStale,
} from "../../../../../lib/connectors/mysql/backfill/stale_tables.ts";
import {
  begin,
  copyAgain,
  readAgain,
} from "../../../../../lib/connectors/shared/mirror/backfill/progress.ts";
import { Follower, shape } from "./shapes.ts";

const [a, b] = [shape("a id"), shape("b id")];
const { state: copied } = new Follower(["a id", "b id"]);
const copying = (id: number) => begin(copyAgain(copied, id), "p");

Deno.test("a cascade through a table that may lack rows causes a copy of the table behind it", () => {
  const states: CopyState[] = [
    copied,
    copying(2),
    copying(1),
    copyAgain(copied, 1),
    readAgain(copied, 1, [["7"]]),
    { ...copied, stale: [1] },
  ];
  assertEquals(
    states.map((it) => afterCascade(it, b, [a]).stale),
    [undefined, undefined, [2], [2], [2], [1, 2]],
  );
});

Deno.test("a table is not exact while a copy of it is due or runs", () => {
  const states: CopyState[] = [
    copying(2),
    copying(1),
    copyAgain(copied, 1),
    readAgain(copied, 1, [["7"]]),
    { ...copied, stale: [1] },
    { ...copied, unswept: [1] },
    begin(queueStale({ ...copied, unswept: [1] }), "p"),
  ];
  assertEquals(states.filter((it) => isExact(it, 1)), [states[0]]);
});

Deno.test("a stale parent is copied before its stale child", () => {
  assertEquals(queueStale({ ...copied, stale: [2, 1] }).queue, [
    { table: 1 },
    { table: 2 },
  ]);
});

Deno.test("a table that refers to itself needs two copies under steady deletes, and no third", () => {
  const first = afterCascade(copying(1), a, [a]);
  const second = begin(queueStale({ ...first, running: undefined }), "q");
  assertEquals(second.running?.table, 1);
  assertEquals(afterCascade(second, a, [a]), second);
  const asked = begin(copyAgain(second, 1), "r");
  assertEquals(afterCascade(asked, a, [a]).unswept, [1]);
});
