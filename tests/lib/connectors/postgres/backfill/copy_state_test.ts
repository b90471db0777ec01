import { assertEquals, assertStrictEquals } from "@std/assert";
import {
  follow,
  withDetails,
} from "../../../../../lib/connectors/postgres/backfill/copy_state.ts";
import {
  begin,
  firstState,
} from "../../../../../lib/connectors/shared/mirror/backfill/progress.ts";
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
  assertEquals(
    [queueAt("key name"), queueAt("id name note")],
    [[{ table: 7 }], []],
  );
});

Deno.test("withDetails() lets a migration cost a copy if the pipeline was deleted meanwhile", () => {
  const state = { ...copied([marks]), pipeline: "a" };
  const queueOf = (pipeline: string) =>
    follow(withDetails(state, "later", pipeline), [tableOf("id title")], {})
      .queue;
  assertEquals([queueOf("a"), queueOf("b")], [[], [{ table: 7 }]]);
});
