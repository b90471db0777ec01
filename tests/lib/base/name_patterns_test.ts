import { assertEquals } from "@std/assert";
import {
  brokenPatternRule,
  NamePatterns,
} from "../../../lib/base/name_patterns.ts";

Deno.test("NamePatterns matches whole names and prefixes, with their case", () => {
  const patterns = NamePatterns.of("shop-*,carts");
  const names = ["shop-", "shop-a", "carts", "shop", "Shop-a", "carts2", ""];
  assertEquals(names.filter((it) => patterns.matches(it)), names.slice(0, 3));
  assertEquals(`${patterns}`, "shop-*,carts");
  assertEquals(patterns.matchesAll, false);
  assertEquals(NamePatterns.of("a,*").matchesAll, true);
});

Deno.test("NamePatterns.exactly() takes a star and a comma as parts of the name", () => {
  const patterns = NamePatterns.exactly("a,*");
  assertEquals(["a,*", "a,b", "a"].filter((it) => patterns.matches(it)), [
    "a,*",
  ]);
  assertEquals(NamePatterns.exactly("*").matchesAll, false);
});

Deno.test("brokenPatternRule() accepts names in any script, and refuses what looks like a glob", () => {
  assertEquals(brokenPatternRule("läden/*,a.b:c,*"), undefined);
  for (const list of ["", "a,", "*a", "a**", "a?", "{a,b}", "a b", "\u200ba"]) {
    assertEquals(brokenPatternRule(list)?.startsWith("pattern "), true, list);
  }
});
