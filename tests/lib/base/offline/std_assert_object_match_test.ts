/** It imports the stand-in by its path, because the words of the real package change between its releases. */
import {
  assertEquals,
  assertObjectMatch,
} from "../../../../lib/base/offline/std_assert/mod.ts";
import {
  diff,
  failure,
} from "../../../fixtures/assertions/failed_assertion.ts";

Deno.test("assertObjectMatch() matches a part of objects and arrays, in depth", () => {
  const key = Symbol("key");
  const actual = { foo: true, list: [[1, 2, 3, 4], { a: 1, b: 2 }], [key]: 1 };
  assertObjectMatch(actual, {});
  assertObjectMatch(actual, { list: [] });
  assertObjectMatch(actual, { foo: true, list: [[1, 2], { b: 2 }] });
  assertObjectMatch(actual, { [key]: 1 });
  assertObjectMatch({ a: undefined, b: null }, { a: undefined });
});

Deno.test("assertObjectMatch() compares properties, not classes", () => {
  class A {
    constructor(readonly a: number) {}
  }
  assertObjectMatch({ test: new A(1) }, { test: { a: 1 } });
  assertObjectMatch({ test: { a: 1, b: 2 } }, { test: new A(1) });
  failure(() => assertObjectMatch({ test: new A(1) }, { test: new A(2) }));
});

Deno.test("assertObjectMatch() shows only what was asked for when it fails", () => {
  assertEquals(
    diff(
      failure(() =>
        assertObjectMatch({ foo: 1, other: 2 }, { foo: 3, more: 4 })
      ),
    ),
    "    {\n-     foo: 1,\n+     foo: 3,\n+     more: 4,\n    }\n",
  );
  failure(() => assertObjectMatch({ foo: null }, { foo: { bar: 42 } }));
  failure(() => assertObjectMatch({ foo: [1] }, { foo: [1, 2] }));
});
