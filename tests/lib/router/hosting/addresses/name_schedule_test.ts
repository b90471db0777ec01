import { assertEquals } from "@std/assert";
import {
  type NameState,
  nextLookupMs,
} from "../../../../../lib/router/hosting/addresses/name_schedule.ts";

/** The seconds with a lookup, after one at second 0. */
function lookups(seconds: number, state: Partial<NameState>): number[] {
  const calm = { changedMs: -Infinity, calledMs: -Infinity, isStuck: false };
  const found: number[] = [];
  for (let second = 1; second <= seconds; second++) {
    const resolvedMs = (found.at(-1) ?? 0) * 1000;
    const dueMs = nextLookupMs({ ...calm, ...state, resolvedMs });
    if (second * 1000 >= dueMs) found.push(second);
  }
  return found;
}

Deno.test("nextLookupMs() rarely asks for a calm name", () => {
  assertEquals(lookups(60, {}), [30, 60]);
  assertEquals(lookups(60, { calledMs: 15_000 }), [10, 20, 50]);
});

Deno.test("nextLookupMs() asks soon after a change, and while no replica works", () => {
  assertEquals(lookups(70, { changedMs: 0 }), [1, 2, 4, 8, 16, 32, 62]);
  assertEquals(lookups(6, { isStuck: true }), [2, 4, 6]);
});
