import { assert, assertEquals } from "@std/assert";
import {
  exactDouble,
  isFloatText,
  numberIn,
} from "../../../../../lib/connectors/shared/column_types/number_text.ts";
import { json } from "../../../../fixtures/table/values.ts";
import { Chance } from "../../../../simulation/chance.ts";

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

Deno.test("exactDouble() gives the nearest double, and only if it prints as the text", () => {
  const doubleOf = (text: string): number => {
    const [bytes, start, end] = json(text);
    return exactDouble(bytes, start, end);
  };
  const chance = new Chance(1, "doubles");
  let found = 0;
  for (let n = 0; n < 50_000; n++) {
    const drawn = chance.between(-1, 1) * 10 ** (chance.below(24) - 5);
    const near = chance.pick([`${drawn}`, drawn.toPrecision(16 + n % 4)]);
    const text = n % 3 ? near : near.replace(/\d$/, `${chance.below(10)}`);
    const value = doubleOf(text);
    if (Number.isNaN(value)) continue;
    found++;
    const digits = text.replace(/[-.]/g, "").replace(/^0+/, "");
    const printed = value.toPrecision(digits.length).replace(/[-.]|e.*/g, "");
    assertEquals([value, printed.replace(/^0+/, "")], [Number(text), digits]);
  }
  assert(found > 25_000, `only ${found}`);
  const others = "9007199254740993 1. .5 - 01 1.2.3 1e3 4503599627370496.5";
  for (const text of others.split(" ")) {
    assertEquals(doubleOf(text), NaN, text);
  }
});
