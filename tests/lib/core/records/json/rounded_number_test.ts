import { assertEquals } from "@std/assert";
import { RoundedNumber } from "../../../../../lib/core/records/json/rounded_number.ts";

const noisy = "19.989999999999998", long = "19.990000000000000001";

/** True if `p` has a result, when a copy with `more` was made with this many roundings. */
function isAtP(text: string, roundings: number, more: object): boolean {
  const origin = { p: 19.99, id: 1 }, number = new RoundedNumber(19.99, [text]);
  for (let n = 0; n < roundings; n++) {
    number.add({ scale: 2, result: "19.99", isDirect: true });
  }
  return number.isAt({ ...origin, ...more }, "p", origin, 1);
}

Deno.test("RoundedNumber gives a member a result that no other member shows", () => {
  assertEquals(
    [
      isAtP(noisy, 1, { currency: "EUR" }),
      isAtP(noisy, 1, { label: "19,99 EUR" }),
      isAtP(noisy, 2, { label: "19,99 EUR" }),
    ],
    [true, false, true],
  );
});

Deno.test("RoundedNumber keeps a long decimal if a new member could come from the result", () => {
  assertEquals(
    [isAtP(long, 1, { id: 2 }), isAtP(long, 2, { isBig: true })],
    [true, false],
  );
});
