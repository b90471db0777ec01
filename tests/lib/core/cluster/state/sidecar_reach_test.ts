import { assertEquals } from "@std/assert";
import {
  runningPlaces,
  sidecarsToAsk,
} from "../../../../../lib/core/cluster/state/sidecar_reach.ts";
import {
  Machine,
  orders,
  sidecarNamed,
} from "../../../../fixtures/state/machine.ts";

const limitedTo = (only: string) => ({ secret: "s".repeat(32), only });

Deno.test("routers tell a sidecar no name that its token does not reach", () => {
  const machine = new Machine(), { state } = machine;
  const pods = { a: {}, b: limitedTo("shop,orders"), c: limitedTo("shop") };
  for (const [id, more] of Object.entries(pods)) {
    machine.run({ registerSidecar: sidecarNamed(id, ["shop"], more) });
  }
  machine.run({
    createPipeline: { pipelineId: "orders", config: orders, enabled: true },
  });
  const ids = (found: readonly { sidecarId: string }[]) =>
    found.map(({ sidecarId }) => sidecarId).sort().join();
  assertEquals(ids(sidecarsToAsk(state, "payroll")), "a");
  assertEquals(ids(sidecarsToAsk(state, "")), "a,b,c");
  assertEquals(ids(state.assignments.ofPipeline("orders")), "a,b,c");
  assertEquals(ids(runningPlaces(state, "orders")), "a,b");
});
