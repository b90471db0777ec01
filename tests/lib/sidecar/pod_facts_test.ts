import { assertEquals } from "@std/assert";
import { factsOfPod } from "../../../lib/sidecar/pod_facts.ts";

Deno.test("factsOfPod() knows the present id of a renamed pipeline", () => {
  const renamed = { pipelineId: "old", config: { shownId: "new" } };
  const facts = factsOfPod(() => [renamed as never]);
  assertEquals(["old", "x"].map(facts.presentIds), [["new"], []]);
});
