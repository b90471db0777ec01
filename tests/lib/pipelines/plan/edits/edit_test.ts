import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient } from "../../../../../lib/pipelines/apply/admin_client.ts";
import { editOf } from "../../../../../lib/pipelines/plan/edits/edit.ts";
import { planFrom } from "../../../../fixtures/flow/plans.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

function file(id: string, was = "", source = "shop") {
  const stages = {
    in: `source: ${source}`,
    out: "sink: store, own_keys: true",
  };
  return planFrom(stages, "in -> out", was && `was: ${was}`).named(id);
}

Deno.test("editOf() finds a renamed pipeline, and never runs it twice or merges it", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls, replicated: { state } } = cluster.node(1);
  const admin = new AdminClient(calls);
  const result = (...written: Parameters<typeof file>): string => {
    const { plan, faults } = editOf(file(...written), state);
    return faults[0]?.description ?? plan.config.id;
  };
  assertEquals(result("b", "a"), "a");
  for (
    const { config } of [file("a"), file("b", "a"), file("c", "b"), file("x")]
  ) {
    await admin.putPipeline(config);
  }
  assertEquals(
    [result("c"), result("c", "b"), result("a", "c")],
    ["a", "a", "a"],
  );
  assertEquals(result("a", "", "other"), "a~2");
  for (const refusal of [result("a"), result("b"), result("copy", "b")]) {
    assertMatch(refusal, /would then run twice.*"was: c"/);
  }
  assertMatch(result("x", "c"), /"x" exists too/);
  await admin.deletePipeline("c");
  assertEquals(
    [result("c"), result("c", "b"), result("d", "c")],
    ["a", "a", "a"],
  );
});
