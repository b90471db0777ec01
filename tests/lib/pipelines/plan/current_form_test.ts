import { assertEquals, assertMatch } from "@std/assert";
import { withoutImpliedOptions } from "../../../../lib/pipelines/plan/cell_paths.ts";
import { hostedStages } from "../../../../lib/pipelines/plan/hosted_stages.ts";
import { neededEdits } from "../../../../lib/pipelines/plan/needed_edits.ts";
import { Plan } from "../../../../lib/pipelines/plan/plan.ts";
import { linePlan } from "../../../fixtures/state/stored_plans.ts";

const on = (name: string, options: object) => ({
  connector: { [name]: options },
});
const lines = on("file", { path: "a.jsonl" }), out = on("stdout", {});
const code = { function: { code: "export default (r) => r" } };

/** A stored line of stages. The stage at `index` has the options `old` too. */
function stored(parts: object[], index: number, old: object, more = {}): Plan {
  const config = withoutImpliedOptions(linePlan("p", parts, more).config);
  const { connector } = config.stages[index];
  const options = { ...JSON.parse(connector.options), ...old };
  connector.options = JSON.stringify(options);
  return new Plan(config);
}

const optionsAt = (plan: Plan, index: number) =>
  JSON.parse(hostedStages(plan)[index].options);

Deno.test("a stored pipeline runs without a removed option", () => {
  const sources = [
    on("kafka", { brokers: ["127.0.0.1:1"], topic: "a" }),
    on("redis", { url: "redis://127.0.0.1:1", stream: "a" }),
  ];
  for (const source of sources) {
    const plan = stored([source, out], 0, { repeated_names: "last" });
    assertEquals(plan.reading.faults.list(), []);
    assertEquals(optionsAt(plan, 0), Object.values(source.connector)[0]);
    assertMatch(plan.config.stages[0].connector.options, /repeated_names/);
  }
});

Deno.test("a stored unknown_fields: warn ignores a field, unless the sink adds columns", () => {
  for (const [create, wanted] of [[false, "ignore"], [true, undefined]]) {
    const table = on("sqlite", { path: "a.db", table: "t", create });
    const plan = stored([lines, table], 1, { unknown_fields: "warn" });
    assertEquals(plan.reading.faults.list(), []);
    assertEquals(optionsAt(plan, 1).unknown_fields, wanted);
  }
});

Deno.test("an edit that keeps all cells as texts says that the code must convert them", () => {
  const dedupe = { dedupe: { key: "json.id", within: "1h" } };
  const editFor = (...stages: object[]) =>
    neededEdits(stored([lines, ...stages, out], 0, { path: "a.csv" }))[0].edit;
  assertMatch(
    editFor(code, dedupe),
    /"\*": { type: text.* convert each number/,
  );
  assertMatch(editFor(dedupe, code), /{ id: text, "\*": auto }$/);
});

Deno.test("stored cells without types wait only before a function or a condition", () => {
  const csv = { path: "a.csv" },
    dedupe = { dedupe: { key: "json.id", within: "1h" } };
  for (const more of [{}, { buffer: { disk: {} } }]) {
    const typesBefore = (stage: object, options: object) => {
      const plan = stored([lines, stage, out], 0, options, more);
      const { types } = optionsAt(plan, 0);
      return [types, neededEdits(plan).map(({ isCertain }) => isCertain)];
    };
    assertEquals(typesBefore(code, csv), [{}, [true]]);
    assertEquals(typesBefore(code, { path: "in/" }), [{}, [false]]);
    assertEquals(typesBefore(code, {}), [undefined, []]);
    assertEquals(typesBefore(code, { ...csv, types: "text" }), ["text", []]);
    assertEquals(typesBefore(dedupe, csv), [undefined, []]);
    assertEquals(typesBefore({ transform: "t" }, csv), [undefined, []]);
  }
  const { config } = stored([lines, out], 0, csv);
  config.edges[0].condition = { expression: "record.json.n > 1" };
  assertEquals(neededEdits(new Plan(config)).length, 1);
  config.edges[0].condition = { recordType: "a" };
  assertEquals(neededEdits(new Plan(config)), []);
});

Deno.test("a buffer takes the records that wait for the edit of a condition", () => {
  const { config } = stored([lines, out], 0, {}, { buffer: { disk: {} } });
  config.edges[0].condition = { recordType: "re:^order" };
  const { sources } = new Plan(config).running.pipeline!;
  assertEquals(sources.map((it) => !!it.awaitsEdit), [false, true]);
});
