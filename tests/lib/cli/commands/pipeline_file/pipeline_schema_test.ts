/** Checks the schema with Ajv, and compares its verdicts with those of `apply --dry-run`. */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { Ajv } from "ajv";
import { parse } from "yaml";
import { templates } from "../../../../../lib/cli/commands/init/templates.ts";
import {
  pipelineType,
  readPipelines,
} from "../../../../../lib/pipelines/files/pipeline_file.ts";
import {
  pipelineSchema,
  schemaText,
} from "../../../../../lib/cli/commands/pipeline_file/pipeline_schema.ts";
import { render } from "../../../../../lib/cli/render.ts";
import { writeForm } from "../../../../../clients/forms/write_form.ts";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import { pages } from "../../../../fixtures/manual/connector_tables.ts";

const validate = new Ajv({ strict: true, allowUnionTypes: true }).compile(
  JSON.parse(schemaText()),
);

function assertAccepted(text: string): void {
  assert(
    validate(parse(text, { merge: true })),
    `${text}\n${JSON.stringify(validate.errors)}`,
  );
}

const read = (path: string): string =>
  Deno.readTextFileSync(new URL(`../../../../../${path}`, import.meta.url));

/** The pipelines in blocks of YAML, and in the here-documents of shell blocks. */
const examples = [read("README.md"), ...pages.values()]
  .flatMap((page) =>
    page.match(/(?<=```yaml\n|<<'EOF'\n).*?(?=^(```|EOF)$)/gms) ?? []
  )
  .concat(templates.flatMap(({ files }) => Object.values(files)))
  .filter((text) => /^stages:/m.test(text))
  .concat(read("docs/deploy/ticks.yaml"));

Deno.test("the schema accepts each pipeline of the manual and the README", () => {
  assert(examples.length >= 19, `only ${examples.length} were found`);
  examples.forEach(assertAccepted);
});

Deno.test("the printed schema is one short line, and has all that the long one has", () => {
  const text = schemaText();
  assert(text.length < 200_000 && !text.includes("\n"), `${text.length}`);
  const { definitions } = JSON.parse(text);
  const isPart = (name = "") => /^(#\/definitions\/)?part\d+$/.test(name);
  const long = JSON.stringify(JSON.parse(text), (name, value) => {
    if (isPart(name)) return undefined;
    return isPart(value?.$ref) ? definitions[value.$ref.split("/")[2]] : value;
  });
  assertEquals(long, JSON.stringify(pipelineSchema()));
});

Deno.test("the schema refuses each misspelt option of these pipelines", () => {
  let count = 0;
  for (const text of examples) {
    const form = parse(text, { merge: true });
    for (const { connector } of [...form.stages, { connector: form.buffer }]) {
      if (typeof connector !== "object") continue;
      const options = Object.values(connector)[0] as Record<string, unknown>;
      for (const name of Object.keys(options)) {
        options[`${name}x`] = options[name];
        assert(!validate(form), `${name}x in ${text}`);
        delete options[`${name}x`];
        count++;
      }
    }
  }
  assert(count > 50);
});

const allForms = `id: all
description:
deadLetter: { maxRecords: "10", max_age: 7d }
unrouted: Dead_Letter
buffer: { jetstream: { servers: ["\${env:NATS}"], stream: all } }
stages:
  - { id: a, connector: { generate: } }
  - { id: b, lookup: names, retry: { multiplier: 1.5 } }
  - { id: c, function: { code: "export default (r) => r", memory_mib: 128 } }
  - { id: d, stageType: STAGE_TYPE_SINK, service_selector: { service_name: d, labels: { a: b }, load_balance: 1 } }
  - { id: e, connector: log }
  - id: f
    connector:
      kafka: { brokers: ["db:1"], topic: t, key: json.id, compression: lz4, sasl: null, tls: { ca: "\${file:/ca}" } }
edges:
  - a -> b -> c -> d
  - c -> e
  - { from_stage: c, to_stage: f, condition: { not: { condition: { metadata_match: { key: k, pattern: x } } } } }
`;

Deno.test("the schema accepts short forms, other spellings, lists, and the output of ctl get", () => {
  assertAccepted(allForms);
  assertAccepted(allForms.replace(/code: ".*"/, "file: clean.ts"));
  const forms = readPipelines("f", allForms).map(({ config }) =>
    writeForm(pipelineType, config)
  );
  for (const output of ["json", "yaml"] as const) {
    assertAccepted(render(output, { forms, table: () => [] }));
  }
});

Deno.test("the schema refuses the names and types that apply refuses", () => {
  const mistakes = [
    ["id: all", ""],
    ["max_age", "max_aeg"],
    ["7d", "7"],
    ["Dead_Letter", "deadletter"],
    ["jetstream", "nats"],
    ["stream: all", "stream: all, replicas: 6"],
    ["generate: ", "generate: {}, log: {}"],
    ["memory_mib", "memory"],
    ["connector: log", "connector: file"],
    ["kafka:", "kafak:"],
    ['brokers: ["db:1"],', ""],
    ["topic: t", "topic: t, tombstones: skip"],
    ['["db:1"]', '"db:1"'],
    ["json.id", "jsn.id"],
    ["lz4", "lz5"],
    ["ca: ", "cas: "],
    ["c -> e", "c, e"],
    [", pattern: x", ""],
  ] as const;
  for (const [right, wrong] of mistakes) {
    const text = allForms.replace(right, wrong);
    assertThrows(() => readPipelines("f", text), ConveyorError);
    assertEquals(validate(parse(text)), false, `${right} as ${wrong}`);
  }
});
