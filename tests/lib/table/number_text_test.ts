import { assert, assertEquals } from "@std/assert";
import { isFloatText, numberIn } from "../../../lib/table/number_text.ts";
import { json } from "../../fixtures/table/values.ts";

Deno.test("numberIn() counts the digits behind the exponent", () => {
  const samples = {
    "0": [0, 0, 0, 0],
    "0.00": [0, 2, 0, 0],
    "-120": [3, 0, 0, 2],
    "10.50": [2, 2, 1, 3],
    ".0012": [0, 4, 4, 2],
    "1.25e1": [2, 1, 1, 3],
    "100e-4": [0, 4, 2, 1],
    "0.01E+5": [4, 0, 0, 1],
  };
  for (const [text, expected] of Object.entries(samples)) {
    const [bytes, start, end] = json(text);
    const { digits, scale, usedScale, significant } = numberIn(
      bytes,
      start,
      end,
    )!;
    assertEquals([digits, scale, usedScale, significant], expected, text);
  }
});

Deno.test("isFloatText() takes the shortest and the long text of doubles of each size", () => {
  for (let value = 5e-324; value < Infinity; value *= Math.PI) {
    for (const text of [`${value}`, value.toPrecision(17)]) {
      const [bytes, start, end] = json(text);
      const number = numberIn(bytes, start, end)!;
      assert(isFloatText(number, 64, bytes, start, end), text);
    }
  }
});
