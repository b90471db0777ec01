import { assertEquals, assertMatch } from "@std/assert";
import {
  generated,
  planFrom,
  postgres,
} from "../../../../fixtures/flow/plans.ts";

const table = postgres("table: t");
const find = (more = "") =>
  postgres('query: "select name from c where id = $1"') +
  `, lookup: { key_fields: [json.id], output_prefix: "c.", ${more} }`;

function warningsOf(
  behind: Readonly<Record<string, string>>,
  edges?: string,
): readonly string[] {
  const plan = planFrom({ in: generated, find: find(), ...behind }, edges);
  assertEquals(plan.faults, []);
  return plan.warnings;
}

Deno.test("a plan warns of a lookup whose answer no later stage can use", () => {
  const unused = [
    { out: table },
    { out: "connector: { file: { path: o.jsonl } }" },
    { out: postgres("table: t, columns: { f: metadata.file }") },
    { once: "dedupe: { key: json.id, within: 1h }", out: table },
  ];
  for (const behind of unused) {
    assertMatch(warningsOf(behind).join(), /"find".*metadata\.c\.name/);
  }
});

Deno.test("a plan does not warn of a lookup whose answer a later stage may use", () => {
  const used = [
    { out: postgres("table: t, columns: { n: metadata.c.name }") },
    { out: postgres("table: t, columns: { all: metadata }") },
    { out: 'connector: { kafka: { brokers: ["a:1"], topic: t } }' },
    { out: 'connector: { nats: { servers: ["a:1"], subject: s } }' },
    { out: 'connector: { redis: { url: "redis://a", stream: s } }' },
    { out: "sink: archive" },
    { f: 'function: "(r) => r"', out: table },
    { once: "dedupe: { key: metadata.c.name, within: 1h }", out: table },
    { check: find("on_miss: drop").replace("json", "metadata.c"), out: table },
  ];
  for (const behind of used) assertEquals(warningsOf(behind), []);
  const condition =
    "condition: { metadata_match: { key: c.name, pattern: a } }";
  const edges = `in -> find, { from_stage: find, to_stage: out, ${condition} }`;
  assertEquals(warningsOf({ out: table }, edges), []);
});
