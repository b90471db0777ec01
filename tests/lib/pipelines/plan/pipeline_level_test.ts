import { assertEquals } from "@std/assert";
import type { Spec } from "../../../../lib/connectors/shared/contract/definition.ts";
import {
  choice,
  flag,
  group,
  list,
  mapping,
  optional,
  since,
  text,
} from "../../../../lib/connectors/shared/contract/option.ts";
import { oldestLevel } from "../../../../lib/core/cluster/state/command_levels.ts";
import { pipelineLevel } from "../../../../lib/pipelines/plan/pipeline_level.ts";
import { Plan } from "../../../../lib/pipelines/plan/plan.ts";
import type { PlannedStage } from "../../../../lib/pipelines/plan/reading.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import { configCodec } from "../../../fixtures/flow/pipelines.ts";
import { generated, planFrom } from "../../../fixtures/flow/plans.ts";

/** The level that the next new option would get. */
const next = oldestLevel + 1;

const added = since(next, optional(flag, "A new option."));
const format = since(next, choice("csv", "orc"), (name) => name === "orc");
const options = group({
  path: optional(text(), "A known option."),
  added,
  format: optional(format, "A known option with a new value."),
  formats: optional(list(format), "The same in a list."),
  columns: optional(mapping(group({ added })), "A new option in a mapping."),
});

function stageWith(json: string, own: Spec["options"] = options): PlannedStage {
  const { stages } = configCodec.decode(
    configCodec.encode({ stages: [{ connector: { options: json } }] }),
  );
  const spec = { options: own } as Spec;
  return { index: 0, id: "a", config: stages[0]!, spec, facts: {} };
}

function levelWith(given: object): number {
  return pipelineLevel([stageWith(JSON.stringify(given))]);
}

Deno.test("a pipeline without a new setting has the oldest level", () => {
  const plan = planFrom(
    { in: generated, out: "connector: { log: {} }" },
    "in -> out",
  );
  assertEquals(plan.level, oldestLevel);
  assertEquals(pipelineLevel([]), oldestLevel);
  assertEquals(levelWith({ path: "a", unknown: true }), oldestLevel);
});

Deno.test("pipelineLevel() counts a new option, even if it is false or null", () => {
  for (const added of [true, false, null]) {
    assertEquals(levelWith({ added }), next);
  }
});

Deno.test("pipelineLevel() counts only the new values of a known option", () => {
  assertEquals(levelWith({ format: "csv" }), oldestLevel);
  assertEquals(levelWith({ format: "orc" }), next);
});

Deno.test("pipelineLevel() looks into lists and mappings", () => {
  assertEquals(
    levelWith({ formats: ["csv"], columns: { a: {} } }),
    oldestLevel,
  );
  assertEquals(levelWith({ formats: ["csv", "orc"] }), next);
  assertEquals(levelWith({ columns: { a: {}, b: { added: true } } }), next);
});

Deno.test("pipelineLevel() counts a new connector without options, in any stage", () => {
  const stages = [stageWith("{}"), stageWith("", since(next, group({})))];
  assertEquals(pipelineLevel(stages), next);
});

Deno.test("pipelineLevel() takes the higher of two marks", () => {
  const twice = since(next, since(next + 1, group({})));
  assertEquals(pipelineLevel([stageWith("{}", twice)]), next + 1);
});

Deno.test("pipelineLevel() accepts the options of a backup that are no JSON", () => {
  assertEquals(pipelineLevel([stageWith("{")]), oldestLevel);
  const config = configCodec.decode(configCodec.encode({
    stages: [{ id: "a", stageType: StageType.Source }],
    buffer: { name: "jetstream", options: "{" },
  }));
  assertEquals(new Plan(config).level, oldestLevel);
});
