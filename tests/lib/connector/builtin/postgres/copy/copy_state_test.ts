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
  withDetails,
} from "../../../../../../lib/connector/builtin/postgres/copy/copy_state.ts";
import { postgresAgainKeysMax } from "../../../../../../lib/connector/builtin/postgres/limits.ts";
import { copied, tableOf } from "./marks.ts";

const marks = tableOf("id name");
const running = begin(follow(firstState("o"), [marks], {}), "p");

Deno.test("follow() forgets a missing table, and leaves an unsettled one as it is", () => {
  assertStrictEquals(follow(running, [marks], {}), running);
  assertEquals(follow(running, [], {}).running, undefined);
  assertStrictEquals(follow(running, [], {}, [7, 8]), running);
});

Deno.test("follow() restarts a running copy at a rename, but not at a new column", () => {
  const state = { ...copied([marks]), running: running.running };
  const queueAt = (names: string) => follow(state, [tableOf(names)], {}).queue;
  assertEquals([queueAt("key name"), queueAt("id name note")], [
    [{ table: 7 }],
    [],
  ]);
});

Deno.test("withDetails() lets a migration cost a copy if the pipeline was deleted meanwhile", () => {
  const state = { ...copied([marks]), pipeline: "a" };
  const queueOf = (pipeline: string) =>
    follow(withDetails(state, "later", pipeline), [tableOf("id title")], {})
      .queue;
  assertEquals([queueOf("a"), queueOf("b")], [[], [{ table: 7 }]]);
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
