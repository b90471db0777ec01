import { assertEquals } from "@std/assert";
import { nameFactsOf } from "../../../../lib/metadata/state/name_facts.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import {
  Machine,
  orders,
  serviceNamed,
  sidecarNamed,
} from "../../../fixtures/state/machine.ts";

const machine = new Machine(), facts = nameFactsOf(machine.state);
const config = configCodec.encode({
  ...configCodec.decode(orders),
  shownId: "new",
});
machine.run({ createPipeline: { pipelineId: "old", config } });
machine.run({ registerService: { service: serviceNamed("enrich-1") } });
machine.run({ registerSidecar: sidecarNamed("pod", ["in-pod"]) });

Deno.test("nameFactsOf() knows a renamed pipeline by both ids, also while it is paused", () => {
  assertEquals(["old", "new", "x"].map(facts.presentIds), [
    ["new"],
    ["new"],
    [],
  ]);
  assertEquals(facts.readers("shop"), ["new"]);
  assertEquals(facts.serviceName("enrich-1"), "enrich");
});

Deno.test("nameFactsOf() knows which names are in use", () => {
  const used = ["old", "new/in", "archive", "enrich-1", "pod", "in-pod"];
  assertEquals([...used, "", "mid", "x/in"].filter(facts.isInUse), used);
});
