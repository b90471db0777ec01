import { assertEquals, assertThrows } from "@std/assert";
import {
  stemOf,
  targetOf,
} from "../../../../../../lib/connector/builtin/postgres/mirror/sql_names.ts";

Deno.test("targetOf() fills in the template, and refuses a name that the server would cut", () => {
  const source = { schema: "a.b", name: "c" };
  assertEquals(targetOf("", source), source);
  assertEquals(targetOf("x.{{table}}.y", source), { schema: "x", name: "c.y" });
  assertThrows(() => targetOf(`x.${"é".repeat(32)}`, source), Error, "63");
});

Deno.test("stemOf() cuts between characters", () => {
  assertEquals(stemOf("é".repeat(31)), "é".repeat(27));
});
