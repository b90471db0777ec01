import { assertEquals, assertMatch } from "@std/assert";
import { takesOver } from "../../../../../lib/pipelines/plan/edits/effects.ts";
import {
  by,
  changes,
  file,
  linesOf,
  planWith,
} from "../../../../fixtures/flow/edits.ts";
import { buffer, planFrom, postgres } from "../../../../fixtures/flow/plans.ts";

Deno.test("an id that comes back meets its old position, if it reads the same", () => {
  const back = (source: string) =>
    linesOf({
      plan: planWith({ in: source }),
      earlier: [planWith({ in: file }).config],
    });
  assertMatch(back(file), /left behind.*never read.*offsets reset p\/in/);
  assertEquals(back(file.replace("a.csv", "b.csv")), "");
});

Deno.test("a pipeline under a new id is refused, and the deletion of a predecessor is a gap", () => {
  const old = planWith({ in: changes }), next = old.named("q");
  assertMatch(
    linesOf({ plan: next, others: [old] }),
    /^REFUSED was must be "p".* skipped$/,
  );
  assertMatch(linesOf({ before: old, others: [next] }), /slot .* GAP$/);
  assertMatch(linesOf({ before: old }), /slot .* never read \(5\)$/);
  assertEquals(linesOf({ before: old, others: [next] }, 0), "");
  assertEquals(linesOf({ before: planWith({ in: file }) }), "");
});

Deno.test("a pipeline under a new id lacks the keys of dedupe", () => {
  const old = planWith({
    in: "source: a",
    d: "dedupe: { key: key, within: 1h }",
  });
  assertMatch(
    linesOf({ plan: old.named("q"), others: [old] }),
    /keys of dedupe are left behind/,
  );
});

Deno.test("a pipeline that is created again is no rename of itself", () => {
  const old = planWith({ stuck: changes });
  assertEquals(linesOf({ plan: old, others: [old] }), "");
});

Deno.test("a new pipeline is taken for a rename if it brings the same data to the same target", () => {
  const sink = (path: string, more = "") =>
    by("http", `url: "http://a/${path}", ${more}`);
  const query = (shop: number) =>
    postgres(
      `query: "select * from a where shop = ${shop}", cursor: n, key: [n]`,
    );
  const others = [planFrom({ in: query(1), out: sink("x") })];
  const lines = (source: string, out: string) =>
    linesOf({ plan: planFrom({ in: source, out }).named("q"), others });
  assertMatch(lines(query(1), sink("x")), /^REFUSED.*read again/);
  assertEquals(lines(query(1), sink("y")), "");
  assertEquals(lines(query(2), sink("x")), "");
});

Deno.test("a pipeline with other work is a rename only if its predecessor is paused or pruned", () => {
  const old = (enabled: boolean) => {
    const plan = planWith({ in: file });
    return plan.withConfig({ ...plan.config, enabled });
  };
  const f = 'function: "export default (it) => it"';
  const plan = planWith({ in: file, f }).named("q");
  assertEquals(linesOf({ plan, others: [old(true)] }), "");
  assertMatch(linesOf({ plan, others: [old(false)] }), /^REFUSED was/);
  assertEquals(takesOver(plan, old(true)), true);
  const other = planWith({ in: file.replace("a.csv", "b.csv") }).named("q");
  assertEquals(takesOver(other, old(true)), false);
});

Deno.test("two pipelines that generate their records are no rename", () => {
  const old = planWith({ in: "connector: generate" });
  assertEquals(linesOf({ plan: old.named("q"), others: [old] }), "");
});

Deno.test("the first function of a mirror warns only if buffered updates can lack values", () => {
  const tables = "tables: [a], existing_rows: true";
  const mirror = (edges: string, more = buffer, source = postgres(tables)) => {
    const [first, ...rest] = edges.split(" -> ");
    const stages = Object.fromEntries(
      rest.map((id) => [id, 'function: "export default (it) => it"']),
    );
    const out = postgres("mirror: true");
    return planFrom({ [first!]: source, ...stages, out }, edges, more);
  };
  const added = (more = buffer, source?: string, id = "in") => ({
    before: mirror(`${id} -> out`, more, source),
    plan: mirror(`${id} -> f -> out`, buffer, source),
  });
  assertMatch(linesOf(added()), /large values.*run: conveyor recopy p$/);
  const { before, plan } = added();
  const harmless = [
    { before, plan: before },
    { before: plan, plan: mirror("in -> f -> g -> out") },
    added(""),
    added(buffer.replace("kept", "old, drain: true")),
    added(buffer, by("mysql", `url: "mysql://u@127.0.0.1/a", ${tables}`)),
    added(buffer, undefined, "unstarted"),
  ];
  assertEquals(harmless.filter((it) => /recopy/.test(linesOf(it))), []);
});
