import { assertEquals, assertThrows } from "@std/assert";
import { environment } from "../../../../../lib/core/topology/expressions/expression_environment.ts";

const hash = (argument) => environment.parse(`hash(${argument})`)({});

Deno.test("hash() has the published values of MurmurHash3, in every version", () => {
  assertEquals(
    [
      "''",
      "'a'",
      "'abc'",
      "'test'",
      "'Hello, world!'",
      "'The quick brown fox jumps over the lazy dog'",
      "b'\\xff\\xff\\xff\\xff'",
    ].map(hash),
    [
      0n,
      0x3c2569b2n,
      0xb3dd93fan,
      0xba6bd213n,
      0xc0363e43n,
      0x2e4ff723n,
      0x76293b50n,
    ],
  );
});

Deno.test("hash() takes a text as UTF-8, and a whole number as its digits", () => {
  assertEquals(hash("'ü'"), hash("b'\\xc3\\xbc'"));
  for (const number of ["7", "7u", "7.0", "dyn(7.0)"]) {
    assertEquals(hash(number), hash("'7'"));
  }
  assertEquals(hash("-9007199254740993"), hash("'-9007199254740993'"));
  assertThrows(() => hash("1.5"), Error, "no fraction");
});
