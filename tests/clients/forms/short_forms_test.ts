import { assert, assertEquals, assertThrows } from "@std/assert";
import { stringify } from "yaml";
import {
  pipelineType,
  readPipelines,
  saysAll,
} from "../../../lib/pipelines/files/pipeline_file.ts";
import { writeForm } from "../../../clients/forms/write_form.ts";
import { ConveyorError } from "../../../lib/base/errors.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";

function faultsOf(text: string): string[] {
  const { message } = assertThrows(
    () => readPipelines("f", text),
    ConveyorError,
  );
  return message.split("\n  ").slice(1);
}

Deno.test("a file with short forms is the same pipeline after it was written again", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(
      `${folder}/b.ts`,
      "\ufeffexport default () => null",
    );
    const { config } = readPipelines(
      `${folder}/p.yaml`,
      `id: p
stages:
  - { id: a, connector: { generate: { rate: 5 } } }
  - { id: b, function: { file: b.ts, timeout: 1s } }
  - { id: c, function: "export default (record) => record" }
  - { id: d, lookup: customers }
  - { id: e, connector: log }
edges: [a -> b -> c, { from_stage: c, to_stage: d }, d -> e]`,
    )[0]!;
    assertEquals(config.stages[1]!.function!.code, "export default () => null");
    assertEquals(config.stages[3]!.serviceSelector!.serviceName, "customers");
    assertEquals(
      readPipelines("f", stringify(writeForm(pipelineType, config)))[0]!.config,
      config,
    );
    config.stages[0]!.connector!.options = '{ "rate": 5 }';
    assert(saysAll(config));
  }));

Deno.test("faults of connectors have their line and the nearest name", () => {
  assertEquals(
    faultsOf(`id: p
stages:
  - id: a
    connector:
      generate:
        tempalte: x
        rate: 0
  - { id: b, connector: lgo }
  - { id: c, connector: generate }
edges:
  - a -> b
  - a -> c`),
    [
      'f:6: stages[0].connector.generate.tempalte is not an option; did you mean "template"?',
      "f:7: stages[0].connector.generate.rate must be an integer from 1 to 10000000, found 0",
      'f:8: stages[1].connector.lgo is not a connector; did you mean "log"?',
      "f:9: stages[2].connector.generate cannot be a sink; a stage is a sink if an edge leads to it",
    ],
  );
});

Deno.test("short forms with the wrong shape are refused", () => {
  assertEquals(
    faultsOf(`id: p
stages:
  - { id: a, connector: { generate: null, rate: 1 } }
  - { id: b, function: { file: b.ts, code: x } }
  - { id: c, sink: c, connector: log }
  - { id: d, function: d.ts }
edges: [a > b]`),
    [
      'f:3: stages[0].connector must be one name with its options, such as { kafka: { topic: orders } }, found "generate, rate"',
      'f:4: stages[1].function.file must be a path, in place of "code", found "b.ts"',
      "f:5: stages[2] must have only one of connector, sink",
      'f:6: stages[3].function must be code, or { file: d.ts }, found "d.ts"',
      'f:7: edges[0] must be a mapping, or stages such as "a -> b", found "a > b"',
    ],
  );
});

Deno.test("a fault in a short form is reported once, at the field that the file has", () => {
  assertEquals(
    faultsOf(`id: p
stages:
  - { id: a, source: "" }
  - { id: clean, transform: clean }
  - { id: c, sink: c }
edges: [a -> claen -> c]`),
    [
      'f:3: stages[0].source must not be empty, found ""',
      'f:6: edges[0] must be the id of a stage, such as "clean", found "claen"',
    ],
  );
});
