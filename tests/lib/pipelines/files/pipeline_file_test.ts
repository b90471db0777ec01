/**
 * Goal: a file can express every pipeline, and a printed pipeline is a valid file. Method: random valid
 * pipelines are written and read again, with texts that YAML could read as another type. Each possible
 * mistake in a file is tested by hand.
 */
import process from "node:process";
import { assert, assertEquals, assertLess, assertThrows } from "@std/assert";
import {
  pipelineType,
  readPipelines,
  saysAll,
} from "../../../../lib/pipelines/files/pipeline_file.ts";
import { render } from "../../../../lib/cli/render.ts";
import { type Form, writeForm } from "../../../../clients/forms/write_form.ts";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { codecOf } from "../../../../proto/codec.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import {
  StageType,
  type UnroutedPolicy,
} from "../../../../proto/messages/router.ts";
import { pipelineConfig } from "../../../fixtures/flow/pipelines.ts";
import { randomPipeline } from "../../../fixtures/flow/random_pipelines.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

const codec = codecOf<PipelineConfig>(pipelineType);

/** The pipeline as a router returns it. */
function decoded(config: PipelineConfig): PipelineConfig {
  return codec.decode(codec.encode(config));
}

function configsIn(text: string): PipelineConfig[] {
  return readPipelines("file", text).map(({ config }) => config);
}

/** The error for a file that is refused. */
function refusalOf(text: string): string {
  return assertThrows(() => readPipelines("file", text), ConveyorError).message;
}

/** The names of all fields in a form. */
function namesIn(form: unknown): string[] {
  if (typeof form !== "object" || form === null) return [];
  return Object.entries(form).flatMap(([name, value]) => [
    name,
    ...namesIn(value),
  ]);
}

Deno.test("readPipelines reads every written pipeline, in YAML and in JSON", () => {
  const seen = new Set<string>();
  for (const seed of testSeeds(300)) {
    const config = decoded(randomPipeline(seededRandom(seed)));
    assert(saysAll(config), `SEED ${seed}`);
    const forms = [writeForm(pipelineType, config)];
    namesIn(forms).forEach((name) => seen.add(name));
    for (const output of ["yaml", "json"] as const) {
      const text = render(output, { forms, table: () => [] });
      assertEquals(configsIn(text), [config], `SEED ${seed}: ${text}`);
    }
  }
  for (
    const name
      of "name description labels group_id load_balance routing_rules target_stages priority condition always record_type metadata_match key pattern expression and or not conditions parallelism config lookup key_fields output_prefix on_miss cache_ttl cache_entries retry max_attempts initial_backoff max_backoff multiplier attempt_timeout batch max_records max_bytes linger on_unavailable queue_records from_stage to_stage enabled metadata dead_letter sink_service max_age unrouted"
        .split(" ")
  ) assert(seen.has(name), name);
});

Deno.test("saysAll is false for a field or value that only a newer router knows", () => {
  const config = decoded(pipelineConfig());
  const field = [0x9a, 0x06, 0x01, 0x78];
  assert(
    !saysAll(codec.decode(
      new Uint8Array([...codec.encode(config), ...field]),
    )),
  );
  assert(!saysAll({ ...config, unrouted: 99 as UnroutedPolicy }));
});

Deno.test("readPipelines accepts field names in both cases, and enum values with or without their prefix", () => {
  const [config] = configsIn(`{
\t"id": "orders", "enabled": true,
\t"stages": [
\t\t{"id": "in", "stageType": "STAGE_TYPE_SOURCE", "serviceSelector": {"serviceName": "in"}},
\t\t{"id": "out", "stage_type": "Sink", "service_selector": {"service_name": "out"}, "batch": {"linger": "0.02s"}}
\t],
\t"edges": [{"fromStage": "in", "to_stage": "out"}],
\t"deadLetter": {"maxRecords": "18446744073709551615"}
}`);
  const [source, sink] = config!.stages;
  assertEquals(source!.stageType, StageType.Source);
  assertEquals(sink!.stageType, StageType.Sink);
  assertEquals(sink!.batch?.linger, { seconds: 0n, nanos: 20_000_000 });
  assertEquals(config!.deadLetter?.maxRecords, 2n ** 64n - 1n);
});

const text = (id: string): string =>
  render("yaml", {
    forms: writeForm(pipelineType, decoded(pipelineConfig({ id }))),
    table: () => [],
  });

Deno.test("readPipelines accepts several documents, and lists of pipelines", () => {
  const list: Form = ["c", "d"].map((id) =>
    writeForm(pipelineType, decoded(pipelineConfig({ id })))
  );
  const documents = `${text("a")}---\n# nothing\n---\n${text("b")}---\n${
    JSON.stringify(list)
  }\n`;
  assertEquals(configsIn(documents).map(({ id }) => id), ["a", "b", "c", "d"]);
  assertEquals(configsIn("# nothing\n"), []);
});

Deno.test("readPipelines follows anchors and merge keys", () => {
  const [config] = configsIn(`
id: orders
stages:
  - &in
    id: in
    stage_type: source
    service_selector: &shop {service_name: shop, labels: {region: eu}}
  - &out
    <<: *in
    id: out
    stage_type: sink
  - <<: [{id: spare}, *out]
    service_selector: {<<: *shop, service_name: spare}
edges:
  - {from_stage: in, to_stage: out}
  - {from_stage: in, to_stage: spare}
metadata: {"<<": quoted}
`);
  assertEquals(
    config!.stages.map(({ id, stageType, serviceSelector }) => [
      id,
      StageType[stageType],
      serviceSelector!.serviceName,
      serviceSelector!.labels,
    ]),
    [
      ["in", "Source", "shop", { region: "eu" }],
      ["out", "Sink", "shop", { region: "eu" }],
      ["spare", "Sink", "spare", { region: "eu" }],
    ],
  );
  assertEquals(config!.metadata, { "<<": "quoted" });
});

Deno.test("readPipelines reports a fault in merged fields at its line", () => {
  const said = refusalOf(`id: orders
stages:
  - &in
    id: in
    stage_type: sorce
  - {<<: *in, id: out}
`);
  assert(said.includes("file:5: stages[1].stage_type must be one of"), said);
});

Deno.test("readPipelines shows an unquoted number as written if it must be a text", () => {
  const said = refusalOf(
    text("a") +
      "metadata: {post_code: 01234, version: 1.10, hex: 0x1F, big: 1e3, on: true}\n",
  );
  for (const source of ["01234", "1.10", "0x1F", "1e3", "true"]) {
    assert(said.includes(`in quotes, as "${source}", found ${source}`), said);
  }
});

Deno.test("readPipelines reads a mapping with very many names quickly", () => {
  const names = Array.from({ length: 100_000 }, (_, n) => `  n${n}: a`);
  const before = process.cpuUsage();
  const [config] = configsIn(`${text("a")}metadata:\n${names.join("\n")}\n`);
  assertEquals(Object.keys(config!.metadata).length, 100_000);
  // A comparison of each name with each other takes a minute of CPU time.
  assertLess(process.cpuUsage(before).user / 1_000, 30_000);
});

Deno.test("readPipelines accepts the line endings of every system", () => {
  for (const end of ["\r\n", "\r"]) {
    assertEquals(
      configsIn(text("a").replaceAll("\n", end)),
      configsIn(text("a")),
    );
  }
});

Deno.test("readPipelines keeps the names in a map as written", () => {
  const [config] = configsIn(text("a") + "metadata: {1.0: a, 0x10: b, ~: c}\n");
  assertEquals(config!.metadata, { "1.0": "a", "0x10": "b", "~": "c" });
});

Deno.test("readPipelines reports all faults of all documents, with line and path", () => {
  assertEquals(
    refusalOf(`id: orders
enabled: "yes"
stages:
  - id: shop
    stage_typ: source
    service_selector: {service_name: 5}
  - id: archive
    stage_type: snk
    stageType: sink
    batch:
      linger: 20
      max_records: -1
metadata: {a.b: [x]}
edges: {}
---
id: second
stages: [{id: a, stage_type: source, service_selector: {service_name: a}}]
edges:
  - {from_stage: a, to_stage: b}
`),
    `Cannot accept pipeline "orders":
  file:2: enabled must be true or false, found "yes"
  file:5: stages[0].stage_typ is not a field of Stage; did you mean "stage_type"?
  file:6: stages[0].service_selector.service_name must be a string: put it in quotes, as "5", found 5
  file:8: stages[1].stage_type must be one of source, transform, sink, lookup, found "snk"
  file:9: stages[1].stageType must be given once, in one spelling
  file:11: stages[1].batch.linger must be a time with its unit, such as "5s", "200ms", "2m", "1h" or "7d", found 20
  file:12: stages[1].batch.max_records must be an integer from 0 to 4294967295, found -1
  file:13: metadata["a.b"] must be a string, found an array of 1
  file:14: edges must be a list, found an object
Cannot accept pipeline "second":
  file:19: edges[0].to_stage must be the id of a stage, such as "a", found "b"
  file:17: stages must have at least one sink stage, found none`,
  );
});

for (
  const [name, wrong, says] of [
    ["no mapping", "orders", "file:1: it must be a mapping"],
    [
      "no id",
      text("orders").replace(/^id.*\n/, ""),
      'id must be given, found ""',
    ],
    [
      "an unknown unit",
      text("orders") + "dead_letter: {max_age: 1w}\n",
      'dead_letter.max_age must be a time with its unit, such as "5s", "200ms", "2m", "1h" or "7d", found "1w"',
    ],
    [
      "a oneof with two values",
      text("orders").replace(
        "to_stage: out",
        "to_stage: out\n    condition: {always: x, record_type: y}",
      ),
      "edges[0].condition must have only one of always, record_type",
    ],
    [
      "more errors than one answer can list",
      `id: x\nstages: [${Array(500).fill("{idd: a}")}]\n`,
      "\n  file:1: 400 more errors: fix these to see them",
    ],
    [
      "a metadata_match without a pattern",
      text("orders").replace(
        "to_stage: out",
        "to_stage: out\n    condition: {metadata_match: {key: region}}",
      ),
      'edges[0].condition.metadata_match.pattern must be given: "*" stands for any value',
    ],
    [
      "half a character",
      text("orders") + 'description: "a\\ud800"\n',
      "description must not contain half a surrogate pair",
    ],
    ["no YAML", "id: [", "Cannot read the pipelines in file: "],
    ["a bare placeholder", "a: { b: c_{{key}} }", "needs quotes"],
    ["only a placeholder", "a: {{key}}\n", "needs quotes"],
    ["a repeated key", "id: a\nid: b\n", "Map keys must be unique at line 2"],
    [
      "an invalid name",
      text("orders") + '"stages[0]": 1\n"\\e[31m": 1\n"": 1\n<<: {}\n',
      `
  file:15: ["stages[0]"] is not a field of PipelineConfig; did you mean "stages"?
  file:16: ["\\u001b[31m"] is not a field of PipelineConfig, which`,
    ],
    ["a key that is not a text", "? [a]\n: b\n", "all keys must be strings"],
    [
      "a no-break space after a name",
      "id: a\nname:\u00a0b\nenabled: true\n",
      "at line 2, column 1\nLine 2 has a no-break space: write a normal space",
    ],
    ["an undefined alias", "id: *a\n", "Cannot read the pipelines in file: "],
    [
      "endless aliases",
      `a: &a [x]\nb: &b [${Array(99).fill("*a")}]\nc: &c [${
        Array(99).fill("*b")
      }]\nd: [${Array(99).fill("*c")}]\n`,
      "Cannot read the pipelines in file: ",
    ],
    [
      "an alias of itself",
      text("orders") + "description: &a [*a]\n",
      "the alias *a is inside its own anchor",
    ],
  ] as const
) {
  Deno.test(`readPipelines refuses a file with ${name}`, () => {
    const said = refusalOf(wrong);
    assert(said.includes(says), said);
  });
}

Deno.test("readPipelines refuses a pipeline that is nested deeper than a message can be", () => {
  const deep = "{not: {condition: ".repeat(200) + "{always: x}" +
    "}}".repeat(200);
  const said = refusalOf(
    text("orders").replace(
      "to_stage: out",
      `to_stage: out\n    condition: ${deep}`,
    ),
  );
  assert(said.includes("deep"), said);
});

Deno.test("readPipelines() resolves references in the numbers and times of a stage, and shows no value in a fault", () => {
  const stageWith = (settings: string) =>
    readPipelines(
      "a.yaml",
      `{ id: a, stages: [{ id: a, source: a }, { id: b, sink: b, ${settings} }], edges: [a -> b] }`,
    )[0]!.config.stages[1]!;
  const { parallelism, batch } = stageWith(
    'parallelism: "${env:NOT_SET_HERE:-4}", batch: { linger: "${env:NOT_SET_HERE:-2}s" }',
  );
  assertEquals([parallelism, batch!.linger!.seconds], [4, 2n]);
  const faults = {
    "${env:NOT_SET_HERE}": "the variable is not set where the file is read",
    "${env:PATH}": 'must refer to a number, found "${env:PATH}"',
  };
  for (const [value, fault] of Object.entries(faults)) {
    assertThrows(() => stageWith(`parallelism: "${value}"`), Error, fault);
  }
});

Deno.test("readPipelines() refuses a secret without a reference, and a reference that is not granted", () => {
  const read = (stage: string) => () =>
    readPipelines(
      "a.yaml",
      `{ id: a, stages: [{ id: a, source: a }, { id: b, ${stage} }, { id: c, sink: c }], edges: [a -> b -> c] }`,
      ({ name }) => assert(false, `${name} is not granted`),
    );
  const { message } = assertThrows(
    read("function: { code: x, secrets: { key: hunter2 } }"),
    Error,
    'secrets["key"] must have ${env:NAME}',
  );
  assert(!message.includes("hunter2"));
  const lanes = 'transform: b, parallelism: "${env:LANES:-2}"';
  assertThrows(read(lanes), Error, "LANES is not granted");
});
