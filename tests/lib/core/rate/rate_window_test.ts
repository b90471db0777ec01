import { assertEquals } from "@std/assert";
import { RateWindow } from "../../../../lib/core/rate/rate_window.ts";
import {
  assertUsesQuota,
  assertWithinQuota,
} from "../../../fixtures/flow/quota.ts";

Deno.test("RateWindow uses each quota and keeps it, with small and large calls", () => {
  for (const rate of [0.01, 1, 1.9, 2.5, 5, 19, 37, 1_000]) {
    for (
      const [recordsMax, savedMs] of [
        [1, 0],
        [7, 0],
        [Infinity, 5_000],
      ] as const
    ) {
      const window = new RateWindow(rate), times: number[] = [];
      window.savedMsMax = savedMs;
      for (
        let nowMs = 0;
        times.length < 30 + 10 * rate;
        nowMs += window.waitMs(nowMs)
      ) {
        const records = Math.min(recordsMax, window.allowed(nowMs));
        window.spend(records, nowMs);
        times.push(...Array<number>(records).fill(nowMs));
      }
      assertWithinQuota(times, rate);
      assertUsesQuota(times, rate);
    }
  }
});

Deno.test("RateWindow allows no burst after an idle hour", () => {
  const window = new RateWindow(100);
  window.spend(1, 0);
  assertEquals(window.allowed(3_600_000), 19);
});
