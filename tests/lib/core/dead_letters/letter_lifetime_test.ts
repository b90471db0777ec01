import { assertEquals } from "@std/assert";
import {
  expiryMsOf,
  storedExpiryMs,
} from "../../../../lib/core/dead_letters/letter_lifetime.ts";

Deno.test("expiryMsOf() follows the present age, but shortens no age that was set", () => {
  // The failure is dated 100, and was stored at 150.
  const expiry = (then: number | undefined, now: number | undefined) =>
    expiryMsOf({
      lastFailureMs: 100,
      expiresAtMs: storedExpiryMs(100, 150, then),
    }, now);
  assertEquals(
    [expiry(undefined, undefined), expiry(1_000, undefined)],
    [Infinity, Infinity],
  );
  assertEquals(
    [expiry(undefined, 1_000), expiry(1_000, 1_000)],
    [1_150, 1_150],
  );
  assertEquals([expiry(1_000, 5_000), expiry(1_000, 10)], [5_100, 1_150]);
});
