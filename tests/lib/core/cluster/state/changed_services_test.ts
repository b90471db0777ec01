import { assertEquals } from "@std/assert";
import { changedServiceNames } from "../../../../../lib/core/cluster/state/changed_services.ts";
import {
  Machine,
  serviceNamed,
  sidecarNamed,
} from "../../../../fixtures/state/machine.ts";

Deno.test("changedServiceNames() has the names that a pod has lost, and that of a group's member", () => {
  const machine = new Machine();
  const names = (command: Parameters<Machine["run"]>[0]) =>
    machine.run(command).events.flatMap(changedServiceNames).join();
  assertEquals(names({ registerSidecar: sidecarNamed("pod", ["old"]) }), "old");
  assertEquals(
    names({ registerSidecar: sidecarNamed("pod", ["new"]) }),
    "new,old",
  );
  machine.run({ registerService: { service: serviceNamed("a") } });
  const member = { serviceId: "a", groupId: "blue" };
  assertEquals(names({ joinGroup: member }), "enrich");
  assertEquals(names({ leaveGroup: member }), "enrich");
});
