import { assertEquals } from "@std/assert";
import {
  shareOf,
  withSafeRelays,
} from "../../../../lib/router/handlers/sidecar_share.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";
import {
  Machine,
  orders,
  sidecarNamed,
} from "../../../fixtures/state/machine.ts";

function placedAtShop(archive: object) {
  const machine = new Machine();
  machine.run({ registerSidecar: sidecarNamed("a", ["shop"]) });
  machine.run({ registerSidecar: sidecarNamed("b", ["enrich"], archive) });
  for (const pipelineId of ["audit", "shop"]) {
    machine.run({
      createPipeline: { pipelineId, config: orders, enabled: true },
    });
  }
  return { ...machine, placed: machine.state.assignments.of("a") };
}

Deno.test("shareOf() leaves out a pipeline out of reach, and names the pod's source that it reads", () => {
  const { placed } = placedAtShop({});
  assertEquals(shareOf(placed, reachOf("shop")), {
    held: [placed[1]!],
    routerSources: { serviceNames: ["shop"] },
  });
  assertEquals(shareOf(placed, reachOf("*")), { held: placed });
});

Deno.test("withSafeRelays() names another sidecar only if both have a node token", () => {
  const relays = (other: object, hasNodeToken: boolean) => {
    const { placed: [held], state } = placedAtShop(other);
    return withSafeRelays(held!.assignment, state.sidecars, hasNodeToken)
      .stages!.flatMap(({ remoteSidecar }) => remoteSidecar?.sidecarId ?? []);
  };
  assertEquals(relays({}, true), ["b"]);
  assertEquals(relays({}, false), []);
  assertEquals(relays({ secret: "s", only: "*" }, true), []);
});

Deno.test("shareOf() names no source of another pod", () => {
  const machine = new Machine();
  machine.run({ registerSidecar: sidecarNamed("a", ["shop"]) });
  machine.run({ registerSidecar: sidecarNamed("b", ["enrich", "archive"]) });
  machine.run({
    createPipeline: { pipelineId: "audit", config: orders, enabled: true },
  });
  const placed = machine.state.assignments.of("b");
  assertEquals(placed.length, 1);
  assertEquals(shareOf(placed, reachOf("b,enrich,archive")), { held: [] });
});
