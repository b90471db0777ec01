import { assertEquals, assertMatch } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { textOf } from "../../../../lib/pipelines/apply/unchanged.ts";
import { Plan, planOf } from "../../../../lib/pipelines/plan/plan.ts";
import { withoutImpliedOptions } from "../../../../lib/pipelines/plan/cell_paths.ts";

const table = { connector: { sqlite: { path: "a.db", table: "t" } } };
const parquet = { connector: { file: { path: "out/a.parquet" } } };
const lines = { connector: { stdout: {} } };
const service = { sink: "far" };
const totals = {
  connector: {
    sqlite: {
      ...table.connector.sqlite,
      aggregate: { id: "json.id", values: { n: "count" } },
    },
  },
};

/** The source feeds each stage. */
function planWith(source: object, stages: object[], condition?: object): Plan {
  const pipeline = {
    id: "p",
    stages: [
      { id: "read", connector: source },
      ...stages.map((stage, n) => ({ id: `s${n}`, ...stage })),
    ],
    edges: stages.map((_, n) => (
      { from_stage: "read", to_stage: `s${n}`, condition }
    )),
  };
  return readPipelines("p.yaml", JSON.stringify(pipeline))[0]!.plan;
}

/** The rules with which the source runs, or the refusal. */
function typesOf(...given: Parameters<typeof planWith>): string {
  try {
    const { hosted } = planWith(...given).pipeline!.stages[0]!.selector;
    return JSON.stringify(JSON.parse(hosted.options).types) ?? "none";
  } catch (error) {
    assertMatch(`${error}`, /needs "types".*types: auto.*types: text/);
    return "refused";
  }
}

const file = (path: string, more = {}) => ({ file: { path, ...more } });
const auto = '{"*":"auto"}';

Deno.test("the stages behind a source decide about its cells", () => {
  const csv = file("in/*.csv.gz");
  assertEquals(typesOf(csv, [lines]), "none");
  assertEquals(typesOf(csv, [table, parquet]), auto);
  assertEquals(typesOf(csv, [table], { record_type: "a" }), auto);
  for (const stages of [[service], [totals], [table, lines]]) {
    assertEquals(typesOf(csv, stages), "refused");
  }
  const expression = "record.json.n > 1";
  assertEquals(typesOf(csv, [lines], { expression }), "refused");
  const some = file("a.csv", { types: { n: "text" } });
  assertEquals(typesOf(some, [table]), '{"*":"auto","n":"text"}');
  assertEquals(typesOf(some, [service]), '{"n":"text"}');
});

Deno.test("a source that may find cells is refused only when it does", () => {
  const listen = "127.0.0.1:1";
  const sources = [
    [file("a.xlsx"), "refused"],
    [file("in/", { format: "tsv" }), "refused"],
    [{ s3: { bucket: "shop", suffix: ".csv", anonymous: true } }, "refused"],
    [{ http: { listen, format: "csv" } }, "refused"],
    [file("in/"), "{}"],
    [file("a.zip"), "{}"],
    [{ http: { listen } }, "{}"],
    [file("a.jsonl"), "none"],
    [file("a.csv", { format: "text" }), "none"],
    [{ http: { listen, format: "json" } }, "none"],
  ] as const;
  for (const [source, types] of sources) {
    assertEquals(typesOf(source, [service]), types, JSON.stringify(source));
  }
});

Deno.test("a stored pipeline keeps its cells, and a file shows no implied option", () => {
  const { config } = planWith(file("a.csv"), [table]);
  const stored = new Plan(withoutImpliedOptions(config));
  assertEquals(stored.stages[0]!.options.types, undefined);
  assertEquals(textOf(config), textOf(stored.config));
  assertEquals(planOf(stored.config).config, config);
});

/** The pipeline with the same fields in each of its connectors. */
function withEachConnector(more: object) {
  const { config } = planOf(planWith(file("a.jsonl"), [lines]).config);
  const connector = { name: "stdout", options: "", ...more };
  return {
    ...config,
    stages: config.stages.map((stage) => (
      { ...stage, connector: { ...stage.connector!, ...more } }
    )),
    buffer: { name: "jetstream", options: "{}", ...more },
    deadLetter: { sinkService: "", maxRecords: 0n, connector },
  };
}

Deno.test("no connector keeps implied options that a program sends", () => {
  for (const impliedOptions of ["a/b", "", '{"path":"other"}']) {
    assertEquals(
      planOf(withEachConnector({ impliedOptions })).config,
      planOf(withEachConnector({})).config,
    );
  }
});

Deno.test("stored options that are no JSON are a fault, also beside implied ones", () => {
  const damaged = [
    { impliedOptions: "a/b" },
    { options: "a/b", impliedOptions: "{}" },
  ];
  for (const more of damaged) {
    const plan = new Plan(withEachConnector(more));
    assertEquals(plan.level, new Plan(withEachConnector({})).level);
    assertMatch(JSON.stringify(plan.faults), /JSON/);
  }
});
