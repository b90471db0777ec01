/** Goal: a pipeline whose totals could be wrong is refused, or gets a warning, and no other does. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { keyOrigins } from "../../../../../lib/pipelines/plan/checks/aggregate_checks.ts";
import {
  buffer,
  generated,
  planFrom,
  postgres,
} from "../../../../fixtures/flow/plans.ts";

function totals(aggregate = "", more = "table: t"): string {
  const values = aggregate.includes("values") ? "" : "values: { n: count }, ";
  const id = /\bid:/.test(aggregate) ? "" : "id: idempotency_key, ";
  return `connector: { sqlite: { path: a.db, ${more}, aggregate: { ${id}${values}${aggregate} } } }`;
}

function faultsOf(read: string, sum: string): string {
  const plan = planFrom({ read, sum });
  return [...plan.faults, ...plan.reading.faults.list()]
    .map(({ field, description }) => `${field} ${description}`).join();
}

Deno.test("wrong options name their rule and the way out", () => {
  const cases = [
    ["values: {}", "at least one name"],
    ["values: { n: count(distinct json.user) }", 'add their part to "by"'],
    ["values: { n: median(json.n) }", "must be count, or"],
    ["values: { n: sum }", "must be count, or"],
    ["values: { n: sum(json.a * json.b) }", "must be count, or"],
    ["values: { n: sum(json.a / 100) }", "must be count, or"],
    ["values: { n: sum(json.a) / count(key) }", "must be count, or"],
    ["by: { N: key }", "whose name is taken"],
    ["by: { window_end: key }", "whose name is taken"],
    [`by: { ${"é".repeat(32)}: key }`, "1 to 63 bytes"],
    ["window: { size: 7m, time: key }", "must divide an hour"],
    ["window: { size: 0s, time: key }", "must divide an hour"],
    ["window: { size: 1m }", "window.time is missing"],
    ["window: { size: 1d, time: key, zone: Mars }", "name of a time zone"],
    ["id: [idempotency_key, key]", "unique alone"],
    ["id: [partition, sequence]", "changes when a record is read again"],
  ] as const;
  for (const [aggregate, words] of cases) {
    assertStringIncludes(faultsOf(generated, totals(aggregate)), words);
  }
  const others = [
    "mirror: true",
    "replace: true",
    "columns: { a: key }",
    "key: [a]",
    "on_conflict: update",
  ];
  for (const other of others) {
    assertStringIncludes(
      faultsOf(generated, totals("", `table: t, ${other}`)),
      `has "${other.split(":")[0]}", which a sink with "aggregate"`,
    );
  }
  const named = totals("", 'table: "t_{{json.shop}}"');
  assertStringIncludes(faultsOf(generated, named), "no placeholder");
});

Deno.test("totals need an id", () => {
  const sum = totals().replace("id: idempotency_key, ", "");
  assertStringIncludes(faultsOf(generated, sum), "aggregate.id is missing");
  assertEquals(
    faultsOf(postgres("query: select 1"), totals("id: json.id")),
    "",
  );
});

Deno.test("the warning of the ledger ends when its advice is taken", () => {
  const closing = "window: { size: 1m, time: json.at, close_after: 1h }";
  const warnings = (aggregate: string) =>
    planFrom({ read: generated, sum: totals(aggregate) }).warnings.join();
  assertStringIncludes(warnings(""), "grows for good");
  assertEquals(warnings(closing), "");
});

Deno.test("the origins of keys keep their stored form", () => {
  const stages = {
    read: generated,
    hook: 'connector: { http: { listen: "127.0.0.1:1" } }',
    app: "source: shop",
    sum: totals(),
    again: `${totals()}, own_keys: true`,
    other: totals("", "table: other"),
  };
  const edges = "read -> sum, hook -> sum, app -> again, read -> other";
  assertEquals(keyOrigins(planFrom(stages, edges), "sum"), {
    sources: ["p/read", "http", "shop with the own keys of again"],
    edges: ["p/read -> sum", "p/hook -> sum", "p/app -> again"],
  });
  assertEquals(keyOrigins(planFrom(stages, edges, buffer), "other"), {
    sources: ["p/read"],
    edges: ["p/read -> other with a buffer"],
  });
});
