import { assertEquals } from "@std/assert";
import { replayPlace } from "../../../lib/router/replay_place.ts";
import { stateOf } from "../../fixtures/routers/placed_state.ts";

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
