import { assertEquals, assertThrows } from "@std/assert";
import { DynamicTable } from "../../../../../../lib/core/net/http2/hpack/dynamic_table.ts";
import { InvariantViolation } from "../../../../../../lib/base/invariant.ts";

/** The names in the table. The newest comes first. */
function names(table: DynamicTable): string[] {
  return Array.from(
    { length: table.length },
    (_, i) => table.name(table.added - i),
  );
}

Deno.test("DynamicTable drops the oldest fields to make room", () => {
  const evicted: string[] = [];
  const table = new DynamicTable(
    100,
    128,
    (name, value) => evicted.push(name + value),
  );
  // Each field takes 34 bytes, so two fit.
  for (const name of ["a", "b", "c", "d", "e"]) table.add(name, "1");
  assertEquals(names(table), ["e", "d"]);
  assertEquals(table.value(table.added), "1");
  assertEquals(evicted, ["a1", "b1", "c1"]);
});

Deno.test("DynamicTable can hold the maximum number of empty fields", () => {
  const table = new DynamicTable(128, 128);
  for (let i = 0; i < 10; i++) table.add("", "");
  assertEquals(table.length, 4);
});

Deno.test("DynamicTable is empty after a field that is larger than the table", () => {
  const table = new DynamicTable(100, 100);
  table.add("a", "1");
  assertEquals(table.add("b", "x".repeat(68)), false);
  assertEquals(table.length, 0);
  assertEquals(table.add("b", "x".repeat(67)), true);
});

Deno.test("resize() drops fields that no longer fit", () => {
  const table = new DynamicTable(100, 100);
  table.add("a", "1");
  table.add("b", "1");
  table.resize(67);
  assertEquals(names(table), ["b"]);
  table.resize(100);
  table.add("c", "1");
  assertEquals(names(table), ["c", "b"]);
  assertThrows(() => table.resize(101), InvariantViolation);
});
