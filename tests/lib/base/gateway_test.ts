import { assertEquals } from "@std/assert";
import { isGivenUp } from "../../../lib/base/gateway.ts";

Deno.test("isGivenUp() tells a gateway that has given up from a refusal", () => {
  for (
    const [status, text, expected] of [
      [502, "", true],
      [504, "", true],
      [524, "", true],
      [503, "upstream reset, reason: connection termination", true],
      [503, "Backend fetch failed", true],
      [503, "upstream reset, reason: connection failure", false],
      [503, "no healthy upstream", false],
      [503, "Service Unavailable", false],
      [500, "upstream", false],
    ] as const
  ) assertEquals(isGivenUp(status, () => text), expected, `${status} ${text}`);
});
