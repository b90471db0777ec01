import { assertEquals, assertRejects } from "@std/assert";
import {
  LatestProblems,
  ProblemLists,
  problemsAgeMsMax,
} from "../../../../lib/router/dashboard/latest_problems.ts";
import { problemReport } from "../../../fixtures/routers/problem_report.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";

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

Deno.test("ProblemLists has a list for each set of patterns, and asks only for those in use", async () => {
  const asked: string[] = [];
  const lists = new ProblemLists((reach) => {
    const leftOut = asked.push(`${reach?.patterns ?? "all"}`);
    return Promise.resolve(problemReport({ leftOut }));
  }, { nowMs: () => 0, monotonicMs: () => 0 });
  const reaches = [undefined, reachOf("a*"), reachOf("b"), reachOf("a*")];
  const reports = await Promise.all(reaches.map((it) => lists.get(it)));
  assertEquals(reports.map(({ leftOut }) => leftOut), [1, 2, 3, 2]);
  await lists.refresh();
  await lists.get(reachOf("b"));
  await lists.refresh();
  await lists.refresh();
  assertEquals(asked.slice(3), ["all", "a*", "b", "all", "b", "all"]);
});
