import { assertEquals } from "@std/assert";
import {
  decodeCommand,
  encodeCommand,
} from "../../../../../lib/core/cluster/state/command.ts";
import { DraftPipelines } from "../../../../../lib/core/cluster/state/draft_pipelines.ts";
import type { PipelineNames } from "../../../../../lib/core/cluster/state/pipeline_index.ts";
import type { PipelinesView } from "../../../../../lib/core/cluster/state/pipelines.ts";
import type { Command } from "../../../../../proto/messages/state.ts";
import { configCodec } from "../../../../../proto/shared_codecs.ts";
import {
  linePlan,
  machineWith,
} from "../../../../fixtures/state/stored_plans.ts";

const plans = [..."abd"].map((id) =>
  linePlan(id, [{ source: "orders" }, { sink: id }])
);
const byState: PipelineNames = ({ enabled }) => [enabled ? "on" : "off"];

function answersOf(view: PipelinesView): unknown {
  return {
    size: view.size,
    list: view.list(),
    from: [...view.from("b")],
    renames: [...view.withRenames],
    shown: [..."abcdz"].map((id) => view.shownAs(id)),
    stages: view.stagesNamed("s1"),
    using: view.using("orders"),
    found: view.index(byState).find(["on"]),
    count: view.index(byState).count("on"),
  };
}

Deno.test("DraftPipelines answers as the state does after the same steps, and changes nothing", () => {
  const { pipelines } = machineWith(plans).state;
  const before = answersOf(pipelines);
  const draft = new DraftPipelines(pipelines);
  const twin = machineWith(plans);
  const config = configCodec.encode(plans[0]!.config);
  const renamed = configCodec.encode({ ...plans[1]!.config, shownId: "z" });
  const steps = [
    { setPipelineEnabled: { pipelineId: "a", enabled: false } },
    { updatePipeline: { pipelineId: "b", config: renamed, enabled: true } },
    { createPipeline: { pipelineId: "c", config, enabled: true } },
  ];
  for (const step of steps) {
    twin.run(step);
    draft.take(decodeCommand(encodeCommand(step)) as Command, twin.atMs);
    assertEquals(answersOf(draft), answersOf(twin.state.pipelines));
  }
  assertEquals(answersOf(pipelines), before);
});
