import { assertEquals } from "@std/assert";
import { selectedBy } from "../../../../lib/pipelines/plan/selected_services.ts";
import { pipelineConfig, stage } from "../../../fixtures/flow/pipelines.ts";

Deno.test("selectedBy() names the services of a pipeline, but not its sources", () => {
  const stages = [stage("web", "source"), stage("archive", "sink")];
  assertEquals(
    selectedBy(pipelineConfig({ id: "p", stages })).map(({ name }) => name),
    ["archive"],
  );
});
