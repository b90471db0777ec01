import { assertEquals } from "@std/assert";
import type { CopyState } from "../../../../../../lib/connector/builtin/mysql/copy/copy_state.ts";
import {
  afterCascade,
  queueStale,
} from "../../../../../../lib/connector/builtin/mysql/copy/stale_tables.ts";
import {
  begin,
  copyAgain,
  readAgain,
} from "../../../../../../lib/mirror/copy/progress.ts";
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
    states.map((it) => afterCascade(it, b, [a], false).stale),
    [undefined, undefined, [2], [2], [2], [1, 2]],
  );
});

Deno.test("a cascade that gives rows new keys during their copy causes another copy", () => {
  assertEquals(afterCascade(copying(2), b, [], true).stale, [2]);
  assertEquals(afterCascade(copying(1), b, [], true).stale, undefined);
});

Deno.test("a table that refers to itself needs two copies under steady deletes, and no third", () => {
  const first = afterCascade(copying(1), a, [a], false);
  const second = begin(queueStale({ ...first, running: undefined }), "q");
  assertEquals(second.running?.table, 1);
  assertEquals(afterCascade(second, a, [a], false), second);
  const asked = begin(copyAgain(second, 1), "r");
  assertEquals(afterCascade(asked, a, [a], false).unswept, [1]);
});
