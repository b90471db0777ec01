import { assertEquals } from "@std/assert";
import { differences } from "../../../../../lib/cli/commands/test/comparison.ts";
import type { Mapping } from "../../../../../lib/cli/commands/test/values.ts";

const diff = (expected: Mapping[], actual: Mapping[], isOrdered = true) =>
  differences(expected, actual.map((each) => (name) => each[name]), isOrdered);
const a = { json: "a" }, b = { json: "b", key: "k" }, c = { text: "c" };

Deno.test("differences() shows only the records that differ", () => {
  assertEquals(diff([a, { key: "k" }], [a, b]), []);
  assertEquals(diff([a, b], [c, a, b]), ['+ { text: "c" }']);
  assertEquals(diff([a, a], [a]), ['- { json: "a" }']);
  assertEquals(diff([{ key: "x" }], [b]), ['- { key: "x" }', '+ { key: "k" }']);
  assertEquals(diff([], Array(50).fill(a)).at(-1), "and 10 more lines");
});

Deno.test("differences() checks the order only if there is one", () => {
  assertEquals(
    diff([a, b, c], [a, c, b])[0],
    "the order differs from record 2 on",
  );
  assertEquals(diff([{}, a], [a, b], false), []);
});
