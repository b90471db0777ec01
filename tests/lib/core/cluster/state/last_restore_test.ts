import { assertEquals } from "@std/assert";
import { noteOfRestore } from "../../../../../lib/core/cluster/state/last_restore.ts";
import { Machine } from "../../../../fixtures/state/machine.ts";

Deno.test("the number of a restore keeps its stored form", () => {
  const machine = new Machine();
  assertEquals(machine.state.restoredAt, 0);
  const saveCheckpoint = { serviceId: "conveyor/restored", checkpointId: "41" };
  assertEquals(noteOfRestore(41), { saveCheckpoint });
  machine.run({ saveCheckpoint });
  assertEquals(machine.state.restoredAt, 41);
});
