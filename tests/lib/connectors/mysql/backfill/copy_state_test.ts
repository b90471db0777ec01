import { assertEquals } from "@std/assert";
import {
  idOf,
  noteOf,
} from "../../../../../lib/connectors/mysql/backfill/copy_state.ts";
import { Follower } from "./shapes.ts";

Deno.test("afterStatement() keeps the identities of a renamed table and its columns", () => {
  const { state, queued } = new Follower(["t id a b"])
    .run(
      "alter table t rename column a to b, rename column B to a, rename to u",
    );
  assertEquals([idOf(state, { schema: "shop", name: "u" }), queued], [1, []]);
  assertEquals(["a", "b"].map((it) => noteOf(state.tables[1]!, it).id), [
    "b",
    "a",
  ]);
});

Deno.test("afterStatement() copies a table that is swapped, or dropped with its database", () => {
  const swapped = new Follower(["t id", "u id"]).run(
    "rename table t to old, _new to t",
  );
  assertEquals([swapped.state.tables[1]!.name, swapped.queued], ["t", [1]]);
  assertEquals(
    new Follower(["t id", "u id"]).run("drop database shop").queued,
    [1, 2],
  );
});
