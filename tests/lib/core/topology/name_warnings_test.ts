import { assertEquals, assertStringIncludes } from "@std/assert";
import { nameWarnings } from "../../../../lib/core/topology/name_warnings.ts";
import {
  edge,
  pipelineConfig,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import { RouterSetup } from "../../../fixtures/routers/router_setup.ts";

Deno.test("nameWarnings() names each invisible character of a pipeline that compiles", () => {
  const parts = {
    id: "a\nb",
    stages: [stage("in put", "source"), stage(" out", "sink")],
    edges: [edge("in put", " out")],
  };
  validPipeline(parts);
  const warnings = nameWarnings(pipelineConfig(parts));
  assertEquals(warnings.map((text) => text.split(" ")[0]), [
    "id",
    "stages[1].id",
    "stages[1].service_selector.service_name",
  ]);
  assertStringIncludes(warnings[0]!, '"a\\nb"');
  assertEquals(nameWarnings(pipelineConfig()), []);
});

Deno.test("a router accepts an id with a control character, and warns", async () => {
  await using setup = await RouterSetup.start();
  const config = pipelineConfig({ id: "a\tb" });
  const warnings: string[] = [];
  const onWarning = (text: string): void => void warnings.push(text);
  await (await setup.admin()).createPipeline(config, { onWarning });
  assertEquals([warnings.length, warnings], [1, nameWarnings(config)]);
});
