import { assertEquals } from "@std/assert";
import { nameFactsOf } from "../../../../../lib/core/cluster/state/name_facts.ts";
import { configCodec } from "../../../../../proto/shared_codecs.ts";
import { reachOf } from "../../../../fixtures/net/team_tokens.ts";
import {
  Machine,
  orders,
  serviceNamed,
  sidecarNamed,
} from "../../../../fixtures/state/machine.ts";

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
  assertEquals(facts.readers("shop", () => false), ["old"]);
  assertEquals(facts.serviceName("enrich-1"), "enrich");
});

Deno.test("nameFactsOf() counts the readers of each possible name for a source that has stopped", () => {
  assertEquals(facts.readers("shop-1", (name) => name === "shop"), ["old"]);
  assertEquals(facts.readers("shop-1", () => false), []);
});

Deno.test("a renamed pipeline stays with its team when its first id is used again, and when it is deleted", () => {
  const machine = new Machine(), { presentIds } = nameFactsOf(machine.state);
  const create = (pipelineId: string, shownId: string) =>
    machine.run({
      createPipeline: {
        pipelineId,
        config: configCodec.encode({ ...configCodec.decode(orders), shownId }),
        author: "ada",
      },
    });
  create("old", "shop-new");
  create("old-2", "old");
  const reach = reachOf("shop-*", { presentIds });
  assertEquals(reach.has("old", "storedPipeline"), true);
  assertEquals(reach.has("old", "pipeline"), false);
  for (const pipelineId of ["old", "old-2"]) {
    machine.run({ deletePipeline: { pipelineId, author: "ada" } });
  }
  assertEquals(presentIds("old"), ["shop-new"]);
});
