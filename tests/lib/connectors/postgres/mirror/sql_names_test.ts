import { assertEquals, assertThrows } from "@std/assert";
import {
  stemOf,
  targetOf,
} from "../../../../../lib/connectors/postgres/mirror/sql_names.ts";

Deno.test("targetOf() fills in the template, and shortens a name that the server would cut", () => {
  const source = { schema: "a.b", name: "c" };
  assertEquals(targetOf({ table: "" }, source), source);
  assertEquals(targetOf({ table: "x.{{table}}.y" }, source), {
    schema: "x",
    name: "c.y",
  });
  assertEquals(
    targetOf({ table: `x.${"é".repeat(32)}` }, source).name,
    `${"é".repeat(27)}_c0959039`,
  );
  assertThrows(
    () => targetOf({ table: "conveyor.x" }, source),
    Error,
    "state of mirrors",
  );
});

Deno.test("stemOf() cuts between characters", () => {
  assertEquals(stemOf("é".repeat(31)), "é".repeat(27));
});
