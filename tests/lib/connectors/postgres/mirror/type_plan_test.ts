import { assertEquals, assertThrows } from "@std/assert";
import {
  planType,
  type TypeGoal,
  typesOf,
} from "../../../../../lib/connectors/postgres/mirror/type_plan.ts";
import type { SourceType } from "../../../../../lib/core/records/table_change.ts";

const named = { schema: "s", name: "t" }, alter = 'alter type "s"."t"';

Deno.test("planType() adds and renames labels, and replaces an enum that has lost one", () => {
  const plan = (found: string, labels: string, goal: TypeGoal) =>
    planType(
      { ...named, kind: "enum", labels: [...labels] },
      { kind: "enum", names: [...found], parts: [] },
      goal,
    );
  assertEquals(plan("ac", "abc'", "hold"), [
    `${alter} add value E'b' before E'c'`,
    `${alter} add value E''''`,
  ]);
  assertEquals(plan("ab", "a", "hold"), []);
  assertEquals(plan("ab", "xb", "equal"), [
    `${alter} rename value E'a' to E'x'`,
  ]);
  assertEquals(plan("ab", "a", "equal"), "replace");
  assertEquals(plan("ab", "ba", "equal"), "replace");
});

Deno.test("planType() compares a domain by its base", () => {
  const plan = (found: string, base: string, goal: TypeGoal) =>
    planType(
      { ...named, kind: "domain", base },
      { kind: "domain", names: [], parts: [found] },
      goal,
    );
  assertEquals(plan("numeric(10,2)", "numeric(14,6)", "hold"), "replace");
  assertEquals(plan("numeric(10,2)", "numeric(14,6)", "add"), []);
  assertEquals(plan("bigint", "integer", "hold"), []);
  assertEquals(plan("bigint", "integer", "equal"), "replace");
});

Deno.test("planType() matches the fields of a composite type by their places", () => {
  const type: SourceType = {
    ...named,
    kind: "composite",
    fields: [["x", "integer"], ["y", "text"]],
  };
  const plan = (names: string[], parts: string[]) =>
    planType(type, { kind: "composite", names, parts }, "hold");
  assertEquals(plan(["a"], ["integer"]), [
    `${alter} rename attribute "a" to "x"`,
    `${alter} add attribute "y" text`,
  ]);
  assertEquals(plan(["x", "y"], ["date", "text"]), "replace");
  assertEquals(plan(["x", "y", "z"], ["integer", "text", "text"]), "replace");
  assertEquals(
    planType(type, { kind: "other", names: [], parts: [] }, "equal"),
    [],
  );
});

Deno.test("planType() refuses a text that is no name of a type", () => {
  const type: SourceType = { ...named, kind: "domain", base: "int; select" };
  assertThrows(() => planType(type, undefined, "add"), Error, "no name");
});

Deno.test("typesOf() finds the types under a column", () => {
  const types: SourceType[] = [
    { schema: "s", name: "mood", kind: "enum", labels: [] },
    { schema: "s", name: "other", kind: "enum", labels: [] },
    { ...named, kind: "domain", base: "s.mood[]" },
  ];
  assertEquals(typesOf(["c", "s.t[]"], types), [types[0], types[2]]);
});
