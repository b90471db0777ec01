import { assertEquals } from "@std/assert";
import { sourcePresences } from "../../../../../lib/core/cluster/state/source_presence.ts";
import { ServiceType } from "../../../../../proto/messages/common.ts";
import {
  Machine,
  orders,
  serviceNamed,
} from "../../../../fixtures/state/machine.ts";

Deno.test("sourcePresences() judges an enabled stage by its best replica", () => {
  const machine = new Machine();
  const pipelineId = "orders";
  const found = () =>
    Array.from(sourcePresences(machine.state), (each) => each.presence);
  const register = (id: string, ...capabilities: string[]) => {
    const identity = {
      name: "shop",
      serviceType: ServiceType.Source,
      capabilities,
    };
    machine.run({
      registerService: { service: serviceNamed(id, { identity }) },
    });
  };
  machine.run({
    createPipeline: { pipelineId, config: orders, enabled: true },
  });
  assertEquals(found(), ["absent"]);
  register("a");
  assertEquals(found(), ["pushing"]);
  register("b", "pull");
  machine.run({
    setServiceDraining: {
      serviceId: "b",
      registrationId: "b-registration",
      draining: true,
    },
  });
  assertEquals(found(), ["unready"]);
  register("c", "pull");
  assertEquals(found(), ["working"]);
  machine.run({ setPipelineEnabled: { pipelineId } });
  assertEquals(found(), []);
});
