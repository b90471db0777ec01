import { assertEquals } from "@std/assert";
import {
  comparable,
  numberOf,
  shown,
} from "../../../../../lib/cli/commands/test/values.ts";

Deno.test("comparable() ignores the spelling of numbers and the order of members, and nothing else", () => {
  const groups: unknown[][] = [
    [1.1, ...["1.10", "11e-1", "0.011E+2"].map(numberOf)],
    [0, numberOf("-0.0")],
    [100, numberOf("1e2")],
    [numberOf("9007199254740992")],
    [numberOf("9007199254740993")],
    [7],
    ["7"],
    ["007", numberOf("007")],
    [null, undefined],
    [{ a: 1, b: [2] }, { b: [numberOf("2.0")], a: 1 }],
    [{ a: 1, b: [2], c: null }],
  ];
  const texts = groups.map((group) => [...new Set(group.map(comparable))]);
  assertEquals(texts.filter(({ length }) => length > 1), []);
  assertEquals(new Set(texts.flat()).size, groups.length);
  assertEquals(shown({ b: numberOf("1.10"), a: "x" }), '{"a":"x","b":1.10}');
});
