import { assertEquals } from "@std/assert";
import { Tables } from "../../../../../lib/core/cluster/state/tables.ts";
import { schema } from "../../../../../proto/schema.ts";

Deno.test("Tables.aggregates() contains every part, in the order of the snapshot entries", () => {
  const tables = new Tables();
  assertEquals(new Set(tables.aggregates()), new Set(Object.values(tables)));
  const entries = schema.lookupType("conveyor.state.SnapshotEntry").fields
    .map(({ name }) => name).slice(1, -1);
  const plurals = entries.map((name) => name.endsWith("s") ? name : `${name}s`);
  assertEquals(Object.keys(tables), plurals);
});

Deno.test("each part of Tables refuses entries of other parts", () => {
  for (const part of new Tables().aggregates()) {
    assertEquals(part.load({}), false);
  }
});
