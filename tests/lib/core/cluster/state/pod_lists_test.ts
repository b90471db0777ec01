import { assertEquals, assertStrictEquals } from "@std/assert";
import { sidecarNamed } from "../../../../fixtures/state/machine.ts";
import { withPods } from "../../../../fixtures/state/pods.ts";

Deno.test("PodLists renews the list of a changed name and the list of all, and keeps the others", () => {
  const machine = withPods([{}], [{ serviceName: "clean" }]);
  const { pods } = machine.state;
  const sizes = () =>
    ["store", "clean", ""].map((name) => pods.named(name).length);
  assertEquals(sizes(), [1, 1, 2]);
  const stores = pods.named("store");
  machine.run({ registerSidecar: sidecarNamed("pod-3", ["clean"]) });
  assertEquals(sizes(), [1, 2, 3]);
  assertStrictEquals(pods.named("store"), stores);
});
