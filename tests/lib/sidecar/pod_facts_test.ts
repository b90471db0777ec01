import { assertEquals } from "@std/assert";
import { factsOfPod } from "../../../lib/sidecar/pod_facts.ts";

Deno.test("factsOfPod() knows the present id of a renamed pipeline, and the names that it uses", () => {
  const stages = [{ serviceName: "store" }];
  const renamed = { pipelineId: "old", config: { shownId: "new" }, stages };
  const facts = factsOfPod(() => [renamed as never]);
  assertEquals(["old", "x"].map(facts.presentIds), [["new"], []]);
  assertEquals(["new", "store", "x"].filter(facts.isInUse), ["new", "store"]);
});
