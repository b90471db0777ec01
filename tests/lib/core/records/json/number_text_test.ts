import { assertEquals } from "@std/assert";
import {
  isPrint,
  isShort,
  scaleOf,
  significant,
} from "../../../../../lib/core/records/json/number_text.ts";

Deno.test("the digits and the scale of a number do not depend on its exponent", () => {
  const texts = ["-0.0120", "1.20e-2", "12E3", "0"];
  assertEquals(texts.map(significant), ["12", "12", "12", ""]);
  assertEquals(texts.map(scaleOf), [4, 4, -3, 0]);
});

Deno.test("a long print of a double differs from a decimal with digits of its own", () => {
  const texts = ["-19.989999999999998", "5.0", "19.990000000000000001"];
  assertEquals(texts.map((text) => isPrint(text, +text)), [true, true, false]);
  assertEquals([19.99, 0.1 + 0.2, Infinity].map(isShort), [true, false, false]);
});
