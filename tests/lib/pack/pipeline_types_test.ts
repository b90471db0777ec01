import { assert, assertRejects } from "@std/assert";
import { loadGiven } from "../../../lib/pipelines/files/pipeline_file.ts";
import type { PipelineStage } from "../../../clients/forms/pipeline.ts";
import { readSource } from "../../../lib/pack/package_files.ts";
import { pipelineTypes, typesPath } from "../../../lib/pack/pipeline_types.ts";

Deno.test("the types of the short form are up to date", () => {
  assert(readSource(typesPath) === pipelineTypes(), 'run "deno task options"');
});

Deno.test("the type check and the reader refuse the same mistakes", async () => {
  const load = (stage: PipelineStage) =>
    loadGiven({
      id: "a",
      stages: [{ id: "in", source: "shop" }, { id: "out", ...stage }],
      edges: ["in -> out"],
    });
  const refuses = (stage: PipelineStage, text: string) =>
    assertRejects(() => load(stage), Error, text);
  const path = "a.db";
  await load({
    connector: { sqlite: { path, table: "a", create: undefined } },
    parallelism: "${env:LANES_OF_THIS_TEST:-2}",
    batch: { max_records: 5, linger: "1s" },
    on_unavailable: "drop",
  });
  // @ts-expect-error: a misspelt option
  await refuses({ connector: { file: { path, formt: "csv" } } }, '"format"');
  // @ts-expect-error: a misspelt connector
  await refuses({ connector: { fiel: { path } } }, '"file"');
  // @ts-expect-error: a missing option
  await refuses({ connector: { sqlite: { table: "a" } } }, "sqlite.path");
  // @ts-expect-error: an unknown choice
  await refuses({ sink: "a", on_unavailable: "dorp" }, "must be one of");
  // @ts-expect-error: a text for a number
  await refuses({ sink: "a", parallelism: "two" }, "must be an integer");
  // @ts-expect-error: a closure
  await refuses({ function: () => null }, "serveTransform");
});
