import { assertEquals, assertRejects } from "@std/assert";
import { LatestProblems } from "../../../../lib/router/dashboard/latest_problems.ts";
import { problemsAgeMsMax } from "../../../../lib/router/dashboard/limits.ts";
import { problemReport } from "../../../fixtures/routers/problem_report.ts";

Deno.test("LatestProblems asks once for many browsers, and never gives an old list", async () => {
  let nowMs = 0;
  let calls = 0;
  const problems = new LatestProblems(
    () =>
      ++calls === 2
        ? Promise.reject(new Error("failed"))
        : Promise.resolve(problemReport({ leftOut: calls })),
    { nowMs: () => nowMs, monotonicMs: () => nowMs },
  );
  await Promise.all([problems.get(), problems.get()]);
  nowMs += problemsAgeMsMax;
  assertEquals((await problems.get()).leftOut, 1);
  nowMs++;
  await assertRejects(() => problems.get(), Error, "failed");
  assertEquals((await problems.get()).leftOut, 3);
});
