import { assertEquals } from "@std/assert";
import {
  type Evidence,
  judge,
  type Verdict,
} from "../../../../../lib/records/flow/stages/dead_letter_decision.ts";
import { givenUpInARowMax } from "../../../../../lib/records/limits.ts";

Deno.test("judge() makes a dead letter after the last attempt, with proof or if too few records wait", () => {
  const last: Evidence = {
    hint: "either",
    attempts: 4,
    attemptsMax: 4,
    isProven: false,
    others: "none",
    waiting: 100,
    unproven: 0,
  };
  const cases: readonly (readonly [Partial<Evidence>, Verdict])[] = [
    [{}, "wait"],
    [{ isProven: true }, "dead letter"],
    [{ hint: "record" }, "dead letter"],
    [{ others: "another key" }, "test"],
    [{ others: "successor" }, "test"],
    [{ waiting: 1 }, "dead letter"],
    [{ waiting: 1, unproven: givenUpInARowMax }, "wait"],
    [{ waiting: givenUpInARowMax + 1 }, "wait"],
    [{ waiting: 1, hint: "unavailable" }, "wait"],
    [{ waiting: 1, hint: "unable" }, "wait"],
    // A test with another key can come before the last attempt. One with the same key must not, as it would break the
    // order.
    [{ attempts: 3, others: "another key" }, "test"],
    [{ attempts: 3, others: "successor" }, "again"],
    [{ attempts: 2, others: "another key" }, "again"],
    [{ attempts: 3, isProven: true, waiting: 1 }, "again"],
    [{ attempts: 3, hint: "record", others: "another key" }, "again"],
  ];
  for (const [evidence, verdict] of cases) {
    const given = { ...last, ...evidence };
    assertEquals(judge(given), verdict, JSON.stringify(given));
  }
});
