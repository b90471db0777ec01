import { assertEquals, assertThrows } from "@std/assert";
import {
  headersOf,
  needsList,
} from "../../../../../lib/connectors/shared/contract/repeated_names.ts";

const listed = [["a", "1"], ["b", null], ["a", "2"]];
const headers = (metadata) =>
  headersOf(metadata, "all", (values) => values.at(-1) ?? "");

Deno.test("needsList() is true for a repeated name, and for a header without a value", () => {
  assertEquals(needsList([["a", "1"], ["b", ""]]), false);
  assertEquals(needsList([["a", "1"], ["a", "1"]]), true);
  assertEquals(needsList([["a", null]]), true);
});

Deno.test("headersOf() restores the listed headers whose entries have not changed", () => {
  const all = JSON.stringify(listed);
  assertEquals(headers({ a: "2" }), [["a", "2"]]);
  assertEquals(headers({ c: "3", b: "", a: "2", all }), [...listed, [
    "c",
    "3",
  ]]);
  assertEquals(headers({ a: "x", b: "", all }), [["b", null], ["a", "x"]]);
  assertEquals(headers({ all }), []);
});

Deno.test("headersOf() refuses a list of another form", () => {
  for (const all of ["", "{}", '[["a"]]', '[[1,"a"]]']) {
    assertThrows(() => headers({ all }), Error, '"all" must be a JSON list');
  }
});
