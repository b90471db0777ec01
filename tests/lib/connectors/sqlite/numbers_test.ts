import { assertEquals } from "@std/assert";
import { exactNumber } from "../../../../lib/connectors/sqlite/numbers.ts";

Deno.test("exactNumber() gives an integer or a double only if no digit is lost", () => {
  const cases = {
    "-9223372036854775808": -(2n ** 63n),
    "9223372036854775809": undefined,
    "100000000000000000000": 1e20,
    "1.10": 1.1,
    "0.000": 0,
    "-0.00000012": -1.2e-7,
    "1E+3": 1000,
    "0.30000000000000004": 0.1 + 0.2,
    "0.100000000000000001": undefined,
    "1e400": undefined,
    "1e-400": undefined,
  };
  for (const [text, value] of Object.entries(cases)) {
    assertEquals(exactNumber(text), value, text);
  }
});
