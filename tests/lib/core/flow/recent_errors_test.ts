import { assertEquals } from "@std/assert";
import {
  recentErrorCharsMax,
  RecentErrors,
} from "../../../../lib/core/flow/recent_errors.ts";
import { recentErrorsMax } from "../../../../lib/core/limits.ts";

Deno.test("RecentErrors keeps the newest errors, and a repeated one once", () => {
  const errors = new RecentErrors();
  for (let ms = 1; ms <= 100; ms++) {
    errors.note(`bad row ${ms}`, ms);
    errors.note("timeout", ms);
  }
  assertEquals(errors.newestFirst.length, recentErrorsMax);
  assertEquals(errors.newestFirst.slice(0, 2), [
    { reason: "timeout", firstMs: 1, lastMs: 100 },
    { reason: "bad row 100", firstMs: 100, lastMs: 100 },
  ]);
});

Deno.test("RecentErrors cuts a long error to valid text", () => {
  const errors = new RecentErrors();
  errors.note(`x${"😀".repeat(recentErrorCharsMax)}`, 0);
  const { reason } = errors.newestFirst[0]!;
  assertEquals(reason.length, recentErrorCharsMax + 1);
  assertEquals(reason.isWellFormed(), true);
});
