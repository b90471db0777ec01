import { assertEquals, assertStringIncludes } from "@std/assert";
import { nameWarnings } from "../../../../lib/records/pipeline/name_warnings.ts";
import {
  edge,
  pipelineConfig,
  stage,
  validPipeline,
} from "../../../fixtures/pipelines.ts";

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
