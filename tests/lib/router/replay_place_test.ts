import { assertEquals } from "@std/assert";
import {
  type PlacedState,
  replayPlace,
} from "../../../lib/router/replay_place.ts";
import { codecOf } from "../../../proto/codec.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { schema } from "../../../proto/schema.ts";
import { line } from "../../fixtures/routers/router_setup.ts";

const config = codecOf<PipelineConfig>(
  schema.lookupType("conveyor.router.PipelineConfig"),
).encode(line("a", "b"));

/** A pipeline through "a" and "b", with these services registered, and these in the pod of "pod-1". */
function stateOf(
  registered: readonly string[],
  inPod: readonly string[],
): PlacedState {
  const stages = ["numbers", "a", "b"].map((stageId) => ({
    stageId,
    ...inPod.includes(stageId) && { localEndpoint: "http://localhost:1" },
  }));
  return {
    pipelines: { get: () => ({ pipelineId: "line", enabled: true, config }) },
    services: {
      list: ({ name }: { name: string }) =>
        registered.filter((each) => each === name).map(() => ({
          identity: { name, capabilities: [] },
          endpoint: { host: name },
          metadata: {},
          health: {},
        })),
    },
    groups: { groupsOf: () => [] },
    sidecars: { size: 0, get: () => ({ endpoint: "http://pod-1" }) },
    assignments: {
      ofPipeline: () => [{ sidecarId: "pod-1", assignment: { stages } }],
    },
  } as unknown as PlacedState;
}

Deno.test("replayPlace() finds a place that reaches all services from a stage on, or names the missing ones", () => {
  const placeOf = (
    registered: readonly string[],
    inPod: readonly string[],
    stageId?: string,
  ) => {
    const place = replayPlace(stateOf(registered, inPod), "line", stageId);
    return place.kind === "nowhere" ? place.reason : place.kind;
  };
  assertEquals(placeOf(["a", "b"], ["a", "b"], "a"), "router");
  assertEquals(placeOf(["b"], [], "b"), "router");
  assertEquals(placeOf(["b"], ["a", "b"], "a"), "sidecar");
  assertEquals(placeOf([], ["a", "b"]), "sidecar");
  assertEquals(
    placeOf([], ["a"], "a"),
    'no router and no pod reaches service "b"',
  );
  assertEquals(
    placeOf(["b"], ["a"], "a"),
    'service "a" is reached by pods only, and service "b" by routers only',
  );
  // The flow refuses unknown stages.
  assertEquals(placeOf([], [], "c"), "router");
});
