import { assertEquals } from "@std/assert";
import { jsonValue } from "../../../../../lib/core/topology/expressions/json_value.ts";

function parse(text: string): ReturnType<typeof jsonValue> {
  return jsonValue(new TextEncoder().encode(text));
}

Deno.test("jsonValue() reads every kind of JSON, with objects as maps, and counts values", () => {
  assertEquals(parse('{"a": [1, "x", null, true], "b": {}}'), {
    value: new Map<string, unknown>([
      ["a", [1, "x", null, true]],
      ["b", new Map()],
    ]),
    count: 7,
  } as ReturnType<typeof jsonValue>);
  for (const text of ["1", "-2.5e3", '"x"', "true", "false", "null", " \n[]"]) {
    assertEquals(parse(text)?.count, 1, text);
  }
});

Deno.test("jsonValue() treats special JavaScript names as normal keys", () => {
  const value = parse('{"constructor": 1, "__proto__": {"x": 2}}')?.value;
  assertEquals(
    value,
    new Map<string, unknown>([
      ["constructor", 1],
      ["__proto__", new Map([["x", 2]])],
    ]) as typeof value,
  );
});

Deno.test("jsonValue() returns undefined for malformed JSON", () => {
  for (const text of ["", " ", "hello", "{", "[1,]", "nul", "{'a':1}", "1 2"]) {
    assertEquals(parse(text), undefined, text);
  }
  assertEquals(jsonValue(Uint8Array.of(0x22, 0xff, 0x22)), undefined);
  assertEquals(jsonValue(Uint8Array.of(0, 1, 2)), undefined);
});

Deno.test("jsonValue() reads JSON that is deeper than the stack", () => {
  assertEquals(
    parse("[".repeat(300_000) + "]".repeat(300_000))?.count,
    300_000,
  );
});

Deno.test("jsonValue() returns integers that exceed a double as bigint", () => {
  assertEquals(
    parse("[9007199254740993, 9007199254740992, 1.0000000000000001, 1e300]")
      ?.value,
    [9007199254740993n, 9007199254740992, 1, 1e300],
  );
});
