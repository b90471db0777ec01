import { assertEquals } from "@std/assert";
import { withExclusions } from "../../../../../lib/router/hosting/placement/excluded_routers.ts";
import { Machine, nodeNamed } from "../../../../fixtures/state/machine.ts";

Deno.test("withExclusions() names a router that lacks something, and a stage that no live router runs", () => {
  const machine = new Machine();
  const troubles = () =>
    withExclusions({ a: { trouble: "slow" } }, machine.state.nodes.list(), "p")
      .stageStatuses;
  const stages = [
    { stageId: "a", reason: "no secret", isLack: true },
    { stageId: "b", reason: "the stage names router 1" },
  ];
  machine.run({ registerNode: nodeNamed(2) });
  machine.run({
    reportExclusions: { nodeId: 2, pipelines: [{ pipelineId: "p", stages }] },
  });
  const a = { trouble: "slow; router 2 cannot run it: no secret" };
  assertEquals(troubles(), {
    a,
    b: { trouble: "no live router runs it: the stage names router 1" },
  });
  machine.run({ registerNode: nodeNamed(1) });
  assertEquals(troubles(), { a });
});
