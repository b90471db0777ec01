import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import { viewOf } from "../../../../../lib/core/records/byte_writer.ts";
import {
  LazyHolder,
  lazyHoldersMax,
  LazyJson,
  lazyReadsMax,
  parsed,
} from "../../../../../lib/core/topology/expressions/lazy_json.ts";

function opened(text: string, json = new LazyJson()): LazyHolder {
  const bytes = new TextEncoder().encode(`x${text}x`);
  return json.open(
    { bytes, view: viewOf(bytes) },
    1,
    bytes.length - 1,
  ) as LazyHolder;
}

Deno.test("LazyJson finds the last member of a name, in any spelling", () => {
  const root = opened(String.raw`{"a":1,"\u0061":2,"ab":null,"é":"\n","":[]}`);
  const values = ["a", "ab", "é", "", "Ã©", 'a":1', 0]
    .map((key) => parsed(root.member(key)));
  assertEquals(values, [2, null, "\n", [], undefined, undefined, undefined]);
});

Deno.test("LazyJson refuses a fault in a member that is not read", () => {
  assertStrictEquals(opened('{"a":1,"b":[01]}'), undefined);
});

Deno.test("LazyJson keeps no value of the previous document", () => {
  const json = new LazyJson();
  for (const n of [1, 22]) {
    const list = opened(`{"a":[${n}]}`, json).member("a") as LazyHolder;
    assertEquals([list.member(0), list.whole], [n, [n]]);
  }
});

Deno.test("LazyJson parses whole what is beyond its bounds", () => {
  const levels = lazyHoldersMax + 1;
  let value: unknown = opened(`${"[".repeat(levels)}7${"]".repeat(levels)}`);
  for (let level = 1; level < levels; level++) {
    assert(value instanceof LazyHolder);
    value = value.member(0);
  }
  assertEquals(value, [7]);
  const numbers = Array.from({ length: 2 * lazyReadsMax }, (_, n) => n);
  const list = opened(JSON.stringify(numbers));
  const object = opened(JSON.stringify({ ...numbers }));
  assertEquals(numbers.map((n) => list.member(n)), numbers);
  assertEquals(numbers.map((n) => object.member(`${n}`)), numbers);
  assertEquals(list.member("length"), undefined);
});
