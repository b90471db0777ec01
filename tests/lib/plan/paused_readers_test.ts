import { assertEquals } from "@std/assert";
import {
  pauseWarnings,
  resumeWarnings,
} from "../../../lib/plan/paused_readers.ts";
import { ServiceType } from "../../../proto/messages/common.ts";
import { StageType } from "../../../proto/messages/router.ts";
import {
  configOf,
  Machine,
  serviceNamed,
} from "../../fixtures/state/machine.ts";

/** The advised commands. `readers` has the sources of each pipeline, and an id in upper case is paused. */
function advice(
  warn: typeof pauseWarnings,
  readers: { readonly [id: string]: string },
  ids: string,
): string[] {
  const machine = new Machine();
  const identity = { name: "orders", serviceType: ServiceType.Source };
  const service = serviceNamed("orders-1", { identity });
  machine.run({ registerService: { service } });
  for (const [pipelineId, sources] of Object.entries(readers)) {
    const stages = sources.split(" ")
      .map((id) => ({ id, service: id, type: StageType.Source }));
    const config = configOf(stages);
    const enabled = /[a-z]/.test(pipelineId);
    machine.run({ createPipeline: { pipelineId, config, enabled } });
  }
  const { state } = machine;
  return warn(state, [...ids].map((id) => state.pipelines.get(id)!))
    .map((text) => text.split("conveyor ")[1]!);
}

Deno.test("pauseWarnings() names all readers, also by a service's id and through a second source", () => {
  const readers = { A: "orders", b: "orders-1 clicks", c: "clicks", d: "logs" };
  assertEquals(advice(pauseWarnings, readers, "A"), ["disable A b c"]);
  assertEquals(advice(pauseWarnings, readers, "c"), ["disable b c"]);
});

Deno.test("pauseWarnings() is silent if no other reader goes on", () => {
  const readers = { A: "orders", B: "orders", c: "logs" };
  assertEquals(advice(pauseWarnings, readers, "AB"), []);
  assertEquals(advice(pauseWarnings, readers, "c"), []);
});

Deno.test("resumeWarnings() warns only when a paused reader begins to miss records", () => {
  const readers = { a: "orders", b: "orders", C: "orders" };
  assertEquals(advice(resumeWarnings, readers, "ab"), ["enable C a b"]);
  assertEquals(advice(resumeWarnings, readers, "a"), []);
});
