import { assertEquals } from "@std/assert";
import { straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { until } from "../../../fixtures/time/until.ts";
import { recordBatchMessage } from "../../../fixtures/wire/record_messages.ts";

/** The sizes of the sink's calls for three batches of one record. */
async function callsOf(holds: boolean): Promise<number[]> {
  const world = new FlowWorld(), calls: number[] = [];
  world.serve("archive", (records) => {
    calls.push(records.length);
    return { ...writesAll(records), afterMs: 50 };
  });
  world.flow.setPipeline(straight());
  const session = world.flow.openSource(
    { acked() {}, granted() {}, pressed() {}, readable() {} },
    { pulled: { sourceId: "orders", batchRecords: 1 } },
  );
  if (holds) session.holdCalls();
  for (const n of [0, 1, 2]) {
    session.accept(
      new Uint8Array(recordBatchMessage.encode({ records: [order(n)] })),
    );
  }
  await until(() => {
    world.time.pass(1_000);
    return session.inFlight === 0;
  });
  return calls;
}

Deno.test("an idle lane sends at once, but batches that arrive in a hold share a call", async () => {
  assertEquals(await callsOf(false), [1, 2]);
  assertEquals(await callsOf(true), [3]);
});
