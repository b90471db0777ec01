import { assertEquals } from "@std/assert";
import {
  hasParts,
  hasWildcard,
  matcherOf,
} from "../../../../../lib/connectors/shared/placeholders/table_patterns.ts";

Deno.test("matcherOf() reads patterns as SQL reads names", () => {
  const cases: [string, string[], boolean][] = [
    ["public.*", ["public", "Any.thing"], true],
    ["public.*", ["publics", "a"], false],
    ["Tmp_*", ["shop", "tmp_1"], true],
    ["tmp_*", ["shop", "Tmp_1"], false],
    ['"A ""b*."*', ["shop", 'A "b*.c'], true],
    ['"a*"', ["shop", "ab"], false],
    ["a$(1)+", ["shop", "a$(1)+"], true],
    ["users.pass*", ["public", "users", "password"], true],
    ["shop.users.pass*", ["public", "users", "password"], false],
  ];
  for (const [pattern, parts, matches] of cases) {
    assertEquals(matcherOf([pattern])(...parts), matches, pattern);
  }
});

Deno.test("a quoted star is no pattern, and a broken pattern has no parts", () => {
  assertEquals(['"a*"', '"a"*'].map(hasWildcard), [false, true]);
  assertEquals(
    ["a.*", "a..*", '"a*', "a b*", "a.b.*"].map((it) => hasParts(it, 1, 2)),
    [true, false, false, false, false],
  );
});

Deno.test("matcherOf() can keep or ignore the case of letters, and then takes backticks", () => {
  const matches = (pattern: string, letters: "exact" | "any") =>
    matcherOf([pattern], letters)("Shop", 'a.`"b');
  assertEquals(
    [
      matches("Shop.*", "exact"),
      matches("shop.*", "exact"),
      matches("shop.*", "any"),
      matches('`a.``"b`', "exact"),
    ],
    [true, false, true, true],
  );
});
