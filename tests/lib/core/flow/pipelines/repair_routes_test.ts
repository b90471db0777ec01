import { assert, assertEquals } from "@std/assert";
import { runnable } from "../../../../../lib/pipelines/plan/compile.ts";
import { through } from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import { planFrom } from "../../../../fixtures/flow/plans.ts";
import { repaired } from "../../../../fixtures/flow/repaired.ts";

Deno.test("the repair of a transform reaches no sink", async () => {
  const pipeline = through("transform");
  const { transform, sink } = await repaired([["a"], ["a"]], { pipeline });
  assertEquals([transform, sink], [[2], []]);
});

Deno.test("a source's writers are those behind it, and a reread cannot pass a dedupe stage", async () => {
  const result = runnable(planFrom({
    in: "source: orders",
    other: "source: others",
    once: "dedupe: { key: key, within: 1h }",
    a: "sink: a",
    b: "sink: b",
    c: "sink: c",
    d: "sink: d, replaces_by: nothing",
  }, "in -> a, in -> once -> b, other -> c, in -> d"));
  assert(result.kind === "valid");
  await using flow = new FlowWorld().flow;
  flow.setPipeline(result.pipeline);
  assertEquals(
    flow.repairer.writersOf("orders").map((it) => [it.name, it.isBehindDedupe]),
    [["p/a", false], ["p/b", true]],
  );
});
