import { assert, assertEquals } from "@std/assert";
import {
  textOf,
  valueOf,
  versionOf,
  versionText,
  withType,
} from "../../../../../lib/connectors/sqlite/mirror/layout.ts";

Deno.test("valueOf() gives no value that reads back as another text", () => {
  const texts = ["007", "-0", "7", "9223372036854775808", "\\x0", "\\x0f", ""];
  for (const affinity of ["integer", "text", "blob"] as const) {
    for (const text of texts) {
      const value = valueOf(affinity, text, ["c", "text"]);
      if (value !== undefined) assertEquals(textOf(value), text);
    }
  }
  assertEquals(valueOf("integer", "7", ["c", "text"]), 7n);
  assertEquals(valueOf("real", "007", ["c", "real"]), undefined);
});

Deno.test("versionText() sorts as the numbers do", () => {
  assert(versionText(15n) < versionText(2n ** 97n));
  assertEquals([versionText(2n ** 97n), ""].map(versionOf), [2n ** 97n, 0n]);
});

Deno.test("a REAL gives a decimal back as the source writes it, or refuses it", () => {
  for (
    const [type, text] of [
      ["numeric(5,2)", "-9.90"],
      ["numeric(5,2)", "0.00"],
      ["numeric(30,9)", "0.000000010"],
      ["numeric", `1${"0".repeat(25)}`],
      ["numeric", "0.30000000000000004"],
      ["numeric", "-Infinity"],
    ] as const
  ) {
    assertEquals(
      textOf(valueOf("real", text, ["c", type])!, ["c", type]),
      text,
    );
  }
  for (const text of ["9007199254740993", `0.${"0".repeat(400)}1`, "1e999"]) {
    assertEquals(valueOf("real", text, ["c", "numeric"]), undefined);
  }
});

Deno.test("withType() changes one definition, however its name is quoted", () => {
  const column = { name: "n", type: "INTEGER" };
  for (const name of ['"n"', "[n]", "N"]) {
    assertEquals(
      withType(
        `create table t (an integer, ${name} integer not null)`,
        column,
        "text",
      ),
      `create table t (an integer, ${name} text not null)`,
    );
  }
  assertEquals(
    withType("create table t (n /**/ integer)", column, "text"),
    undefined,
  );
});
