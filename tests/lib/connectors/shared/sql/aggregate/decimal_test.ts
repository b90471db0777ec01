/** Goal: decimals lose no digit. Method: integers of a fixed scale give the right results. */
import { assertEquals } from "@std/assert";
import {
  averageOf,
  type Decimal,
  decimalOf,
  decimalText,
  isBelow,
  shortDecimal,
  sumOf,
} from "../../../../../../lib/connectors/shared/sql/aggregate/decimal.ts";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import { testSeed } from "../../../../../fixtures/test_seed.ts";

function read(text: string): Decimal | undefined {
  const bytes = new TextEncoder().encode(`"${text}"`);
  return shortDecimal(bytes, 1, bytes.length - 1) ?? decimalOf(text);
}

Deno.test("sums and comparisons are exact at any size and scale", () => {
  const random = seededRandom(testSeed);
  const below = (end: number) => Math.floor(random() * end);
  const drawn = () => {
    const digits = Array.from({ length: 1 + below(20) }, () => below(10)).join(
      "",
    );
    const sign = below(2) ? "-" : "", point = below(digits.length + 1);
    const exponent = below(2) * (below(20) - 10);
    const text = `${sign}${digits.slice(0, point)}.${digits.slice(point)}`;
    const shift = 30 + exponent + point - digits.length;
    return {
      decimal: read(exponent ? `${text}e${exponent}` : text)!,
      units: BigInt(sign + digits + "0".repeat(shift)),
    };
  };
  for (let round = 0; round < 2_000; round++) {
    const a = drawn(), b = drawn();
    const [whole, fraction = ""] = decimalText(sumOf(a.decimal, b.decimal))
      .split(".");
    assertEquals(BigInt(whole + fraction.padEnd(30, "0")), a.units + b.units);
    assertEquals(isBelow(a.decimal, b.decimal), a.units < b.units);
  }
});

Deno.test("an average rounds alike on both sides of zero", () => {
  const third = (sum: string) => decimalText(averageOf(decimalOf(sum)!, 3));
  assertEquals(third("2"), "0.66666666666666666667");
  assertEquals(third("-2"), "-0.66666666666666666667");
  assertEquals(third("-1"), "-0.33333333333333333333");
});

Deno.test("other texts are no numbers", () => {
  for (
    const text of [
      "",
      "-",
      ".",
      "-.",
      "1.2.3",
      "1-",
      "1 2",
      "e1",
      "1e300",
      "1e-301",
    ]
  ) {
    assertEquals(read(text), undefined, text);
  }
});
