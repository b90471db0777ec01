import { assertEquals } from "@std/assert";
import { Code } from "../../lib/base/errors.ts";
import {
  decodeStatusDetails,
  encodeStatusDetails,
  retryDelayMsMax,
} from "../../proto/status_details.ts";

Deno.test("decodeStatusDetails() reads violations and the retry delay", () => {
  const violations = [{ field: "id", description: "must not be empty" }];
  for (
    const details of [
      { violations, retryDelayMs: undefined },
      { violations: [], retryDelayMs: 1_250 },
      { violations, retryDelayMs: 0 },
      { violations: [], retryDelayMs: undefined },
    ]
  ) {
    const trailer = encodeStatusDetails(Code.Unavailable, "no", details);
    assertEquals(decodeStatusDetails(trailer), details);
  }
});

Deno.test("decodeStatusDetails() limits the retry delay", () => {
  for (const [asked, kept] of [[1e12, retryDelayMsMax], [-5_000, 0]] as const) {
    const details = { violations: [], retryDelayMs: asked };
    const trailer = encodeStatusDetails(Code.Unavailable, "no", details);
    assertEquals(decodeStatusDetails(trailer).retryDelayMs, kept);
  }
});
