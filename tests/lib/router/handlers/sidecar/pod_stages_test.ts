import { assertEquals } from "@std/assert";
import {
  podStagesOf,
  withoutOtherSidecars,
} from "../../../../../lib/router/handlers/sidecar/pod_stages.ts";
import { reachOf } from "../../../../fixtures/net/team_tokens.ts";
import {
  Machine,
  orders,
  sidecarNamed,
} from "../../../../fixtures/state/machine.ts";

function placedAtShop() {
  const machine = new Machine();
  machine.run({ registerSidecar: sidecarNamed("a", ["shop"]) });
  machine.run({ registerSidecar: sidecarNamed("b", ["enrich"]) });
  for (const pipelineId of ["audit", "shop"]) {
    machine.run({
      createPipeline: { pipelineId, config: orders, enabled: true },
    });
  }
  return { ...machine, placed: machine.state.assignments.of("a") };
}

Deno.test("podStagesOf() leaves out a pipeline out of reach, and names the pod's source that it reads", () => {
  const { placed } = placedAtShop();
  assertEquals(podStagesOf(placed, reachOf("shop")), {
    held: [placed[1]!],
    routerSources: { serviceNames: ["shop"] },
  });
  assertEquals(podStagesOf(placed, reachOf("*")), { held: placed });
});

Deno.test("withoutOtherSidecars() names no other sidecar", () => {
  const { assignment } = placedAtShop().placed[0]!;
  const others = ({ stages }) =>
    stages.flatMap(({ remoteSidecar }) => remoteSidecar?.sidecarId ?? []);
  assertEquals(others(assignment), ["b"]);
  assertEquals(others(withoutOtherSidecars(assignment)), []);
});

Deno.test("podStagesOf() names no source of another pod", () => {
  const machine = new Machine();
  machine.run({ registerSidecar: sidecarNamed("a", ["shop"]) });
  machine.run({ registerSidecar: sidecarNamed("b", ["enrich", "archive"]) });
  machine.run({
    createPipeline: { pipelineId: "audit", config: orders, enabled: true },
  });
  const placed = machine.state.assignments.of("b");
  assertEquals(placed.length, 1);
  assertEquals(podStagesOf(placed, reachOf("b,enrich,archive")), { held: [] });
});
