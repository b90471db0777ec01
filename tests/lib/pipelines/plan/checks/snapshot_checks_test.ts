import { assertEquals, assertMatch } from "@std/assert";
import { creatingSinks } from "../../../../../lib/pipelines/plan/checks/snapshot_checks.ts";
import { planFrom } from "../../../../fixtures/flow/plans.ts";

const sqlite = (options: string) =>
  `connector: { sqlite: { path: a.db, ${options} } }`;
const snapshot = sqlite('snapshot: ["*"]');

Deno.test("a snapshot is the only source, and may replace a table for each of its own", () => {
  const out = sqlite('table: "{{metadata.table}}", replace: true');
  assertEquals(planFrom({ in: snapshot, out }).faults, []);
  const other = sqlite("query: select 1");
  for (
    const [plan, reason] of [
      [
        planFrom({ in: snapshot, other, out }, "in -> out, other -> out"),
        /only source/,
      ],
      [planFrom({ in: other, out }), /without placeholders/],
      [
        planFrom({
          in: snapshot,
          out: out.replace("metadata.table", "date(json.at)"),
        }),
        /without placeholders/,
      ],
    ] as const
  ) assertMatch(JSON.stringify(plan.faults), reason);
});

Deno.test("an empty result creates its target, but replaces none", () => {
  const query = sqlite("query: select 1");
  const creates = (source: string, option: string, count: number) =>
    creatingSinks(
      planFrom({ in: source, out: sqlite(`table: t, ${option}: true`) }),
      count,
    ).length > 0;
  assertEquals(
    [
      creates(query, "create", 0),
      creates(query, "require_empty", 0),
      creates(snapshot, "replace", 1),
    ],
    [true, true, true],
  );
  assertEquals(
    [creates(query, "create", 1), creates(query, "replace", 0)],
    [false, false],
  );
});
