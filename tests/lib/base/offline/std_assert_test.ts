/** It imports the stand-in by its path, because the words of the real package change between its releases. */
import {
  assert,
  assertEquals,
  assertFalse,
  assertGreater,
  assertInstanceOf,
  AssertionError,
  assertLess,
  assertLessOrEqual,
  assertMatch,
  assertNotEquals,
  assertStrictEquals,
  assertStringIncludes,
  fail,
} from "../../../../lib/base/offline/std_assert/mod.ts";
import {
  diff,
  failure,
} from "../../../fixtures/assertions/failed_assertion.ts";

Deno.test("AssertionError() is an Error of that name, with its cause", () => {
  const error = new AssertionError("What", { cause: 1 });
  assert(error instanceof Error);
  assertEquals(
    [error.name, error.message, error.cause],
    ["AssertionError", "What", 1],
  );
});

Deno.test("assert() and assertFalse() look at truth alone", () => {
  assert("0");
  assertFalse("");
  assertFalse(0n);
  for (const falsy of [false, 0, 0n, "", NaN, null, undefined]) {
    assertEquals(failure(() => assert(falsy, "own")), "own");
  }
  for (const truthy of [true, 1, {}, "false"]) {
    assertEquals(failure(() => assertFalse(truthy, "own")), "own");
  }
});

Deno.test("assertEquals() compares in depth", () => {
  assertEquals(new Map([["a", { b: NaN }]]), new Map([["a", { b: NaN }]]));
  assertEquals<unknown>(Object.assign(Object.create(null), { a: 1 }), { a: 1 });
});

Deno.test("assertEquals() shows the lines that differ when values are not equal", () => {
  const message = failure(() => assertEquals(1, 2));
  assert(message.startsWith("Values are not equal.\n\n\n    [Diff]"), message);
  assertEquals(diff(message), "-   1\n+   2\n");
  assertEquals(
    diff(failure(() => assertEquals<unknown>([1, "2", 3], ["1", "2", 3]))),
    `    [
-     1,
+     "1",
      "2",
      3,
    ]
`,
  );
  assertEquals(
    diff(failure(() =>
      assertEquals<unknown>(
        { c: 3, a: [1, 2, 3, 4], b: new Map([[1, 2]]), e: {} },
        { a: [1, 3, 4, 5], b: new Map([[1, 2]]), c: 3n, e: {} },
      )
    )),
    `    {
      a: [
        1,
-       2,
        3,
        4,
+       5,
      ],
      b: Map(1) {
        1 => 2,
      },
-     c: 3,
+     c: 3n,
      e: {},
    }
`,
  );
});

Deno.test("assertEquals() shows texts line by line, and white space in them", () => {
  assertEquals(
    diff(failure(() => assertEquals("a\nb \nc", "a\nb\nc"))),
    '    "a\\n"\n-   "b \\n"\n+   "b\\n"\n    "c"\n',
  );
});

Deno.test("assertEquals() says the caller's message first", () => {
  const message = failure(() => assertEquals(1, 2, "CUSTOM MESSAGE"));
  assert(message.startsWith("Values are not equal: CUSTOM MESSAGE\n"), message);
});

Deno.test("assertEquals() shows large values that differ everywhere", () => {
  const list = (from: number) =>
    Array.from({ length: 3000 }, (_, i) => from + i);
  const lines = diff(failure(() => assertEquals(list(0), list(5000))));
  assertEquals(lines.match(/^- /gm)?.length, 3000);
  assertEquals(lines.match(/^\+ /gm)?.length, 3000);
});

Deno.test("assertNotEquals() fails when values are equal in depth", () => {
  assertNotEquals<unknown>({ a: 1 }, { a: 2 });
  assertEquals(
    failure(() => assertNotEquals("foo", "foo", "CUSTOM MESSAGE")),
    'Expected actual: "foo" not to be: "foo": CUSTOM MESSAGE',
  );
});

Deno.test("assertStrictEquals() wants the same value, and tells a copy from another value", () => {
  const value = { a: 1 };
  assertStrictEquals(value, value);
  assertStrictEquals(NaN, NaN);
  failure(() => assertStrictEquals(0, -0));
  assertEquals(
    failure(() => assertStrictEquals({ a: 1 }, { a: 1 })),
    "Values have the same structure but are not reference-equal." +
      "\n\n    {\n      a: 1,\n    }\n",
  );
  const message = failure(() => assertStrictEquals(1, 2, "CUSTOM MESSAGE"));
  assert(message.startsWith("Values are not strictly equal: CUSTOM MESSAGE\n"));
  assertEquals(diff(message), "-   1\n+   2\n");
});

Deno.test("assertInstanceOf() says what the value is instead", () => {
  class Own {}
  abstract class Abstract {}
  class Concrete extends Abstract {}
  assertInstanceOf(new Own(), Own);
  assertInstanceOf(new Concrete(), Abstract);
  const sameName = { Own: class Own {} }.Own;
  const expected = 'Expected object to be an instance of "Own"';
  const cases: [value: unknown, but: string][] = [
    [new Date(), ' but was "Date".'],
    [5, ' but was "number".'],
    [null, ' but was "null".'],
    [undefined, ' but was "undefined".'],
    [{}, ' but was "Object".'],
    [Object.create(null), ' but was "Object".'],
    [Own, " but was not an instanced object."],
    [new sameName(), "."],
  ];
  for (const [value, but] of cases) {
    assertEquals(failure(() => assertInstanceOf(value, Own)), expected + but);
  }
});

Deno.test("assertMatch() and assertStringIncludes() quote text and what was looked for", () => {
  assertMatch("https://deno.test", /^https?:/);
  assertStringIncludes("denosaurus", "saur");
  assertEquals(
    failure(() => assertMatch("deno", /node/, "CUSTOM")),
    'Expected actual: "deno" to match: "/node/": CUSTOM',
  );
  assertEquals(
    failure(() => assertStringIncludes("deno", "node")),
    'Expected actual: "deno" to contain: "node".',
  );
});

Deno.test("assertGreater() and the like compare, and show the comparison that fails", () => {
  assertGreater(2, 1);
  assertLess("a", "b");
  assertLessOrEqual(new Date(1), new Date(1));
  assertEquals(failure(() => assertGreater(1, 1)), "Expect 1 > 1");
  assertEquals(
    failure(() => assertLess(1, 1, "CUSTOM")),
    "Expect 1 < 1: CUSTOM",
  );
  assertEquals(failure(() => assertLessOrEqual(2, 1)), "Expect 2 <= 1");
  failure(() => assertGreater(NaN, 1));
});

Deno.test("fail() always fails", () => {
  assertEquals(failure(() => fail()), "Failed assertion.");
  assertEquals(failure(() => fail("foo")), "Failed assertion: foo");
});
