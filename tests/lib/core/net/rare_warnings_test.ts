import { assertEquals } from "@std/assert";
import {
  RareWarnings,
  warningsMax,
  warningsPeriodMs,
} from "../../../../lib/core/net/rare_warnings.ts";

Deno.test("RareWarnings logs each warning once in a period, up to a limit", () => {
  let [ms, lines] = [0, 0];
  const clock = { nowMs: () => ms, monotonicMs: () => ms };
  const warnings = new RareWarnings(clock, { warn: () => lines++ });
  for (const client of "aab") warnings.warn("Refused", { client });
  assertEquals(lines, 2);
  for (let at = 0; at < 1_000; at++) {
    warnings.warn("Refused", { client: `${at}` });
  }
  assertEquals(lines, warningsMax);
  ms += warningsPeriodMs;
  warnings.warn("Refused", { client: "a" });
  assertEquals(lines, warningsMax + 1);
});
