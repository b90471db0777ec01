import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { rowsOf, shown } from "../../../../fixtures/formats/rows.ts";

Deno.test("JSON has texts for Python's NaN and infinities", () => {
  const line =
    '{"a": NaN, "b": [Infinity, -Infinity], "c\\"": "NaN, x", "d": 1.10}';
  const expected = line.replace(
    / NaN|-?Infinity/g,
    (word) => word.replace(/\S+/, '"$&"'),
  );
  for (const format of ["jsonl", "json", "json or jsonl"] as const) {
    const rows = rowsOf(
      format,
      Buffer.from(`${line}\n{NaN: 1}\n{"a": NaNs}\n`),
    );
    assertEquals(rows.map(({ fault }) => fault !== undefined), [
      false,
      true,
      true,
    ]);
    assertEquals(shown(rows[0]!), expected);
  }
  assertEquals(rowsOf("json", Buffer.from("[\n 1,\n NaN\n]")).map(shown), [
    "1",
    '"NaN"',
  ]);
});
