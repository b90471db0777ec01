import { assertEquals, assertMatch } from "@std/assert";
import { readPipelines } from "../../../../../lib/pipelines/files/pipeline_file.ts";
import { lackWarnings } from "../../../../../lib/pipelines/plan/checks/cursor_checks.ts";

const first = `id: p
stages:
  - { id: read, connector: { file: { path: in.csv } } }
  - { id: out, connector: { postgres: { url: "postgres://ada:one@db/shop", table: a } } }
edges: [read -> out]`;

function afterEdit(old: string, text: string, resumed = ["read"]): string {
  const [before, plan] = [first, first.replace(old, text)]
    .map((each) => readPipelines("p.yaml", each)[0]!.plan);
  return lackWarnings(before!, plan!, new Set(resumed)).join();
}

Deno.test("an edit behind a cursor names the sink that lacks records", () => {
  for (const [old, text] of [["table: a", "table: b"], ["/shop", "/other"]]) {
    assertMatch(afterEdit(old!, text!), /^Stage "out" has a new or empty/);
  }
  assertMatch(afterEdit("in.csv", "in.csv, types: { n: text }"), /"types"/);
  assertMatch(
    afterEdit("table: a", "table: a, columns: { n: json.n }"),
    /"columns"/,
  );
});

Deno.test("a new password, another input or a reset gets no warning", () => {
  assertEquals(afterEdit("one@", "two@"), "");
  assertEquals(afterEdit("in.csv", "new.csv, types: { n: text }"), "");
  assertEquals(afterEdit("table: a", "table: b", []), "");
});
