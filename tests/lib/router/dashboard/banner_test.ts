import { assertEquals } from "@std/assert";
import { bannerOf } from "../../../../lib/router/dashboard/banner.ts";
import { rowsMax } from "../../../../lib/router/dashboard/limits.ts";
import { problemReport } from "../../../fixtures/routers/problem_report.ts";

Deno.test("bannerOf() shows a pipeline its own problems and those of the cluster, in the order of the list", () => {
  const all = [
    { kind: "no_leader" },
    ...Array(rowsMax).fill({ kind: "gap", pipelineId: "other" }),
    { kind: "of_a_later_version", pipelineId: "p" },
  ];
  const { open, ended } = bannerOf(
    problemReport({ open: all, ended: all }),
    "p",
  );
  assertEquals(open.rows.map(({ kind }) => kind), [
    "no_leader",
    "of_a_later_version",
  ]);
  assertEquals(ended, open);
});

Deno.test("bannerOf() counts the problems that it leaves out, and passes on a doubt", () => {
  const { open, isUndecided } = bannerOf(problemReport({
    open: Array(rowsMax + 1).fill({}),
    leftOut: 2,
    undecidedMs: 1,
  }));
  assertEquals([open.rows.length, open.total], [rowsMax, rowsMax + 3]);
  assertEquals(isUndecided, true);
});
