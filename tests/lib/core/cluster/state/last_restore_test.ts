import { assertEquals } from "@std/assert";
import { noteOfRestore } from "../../../../../lib/core/cluster/state/last_restore.ts";
import { Machine } from "../../../../fixtures/state/machine.ts";

Deno.test("the number of a restore keeps its stored form", () => {
  const machine = new Machine(), { state } = machine;
  assertEquals(state.restoredAt, 0);
  machine.run(noteOfRestore(41, state.checkpoints)!);
  assertEquals(state.checkpoints.get("conveyor/restored")?.checkpointId, "41");
  assertEquals(state.restoredAt, 41);
  assertEquals(noteOfRestore(41, state.checkpoints), undefined);
});

Deno.test("the late note of an earlier restore does not replace that of a later one", () => {
  const machine = new Machine(), { state } = machine;
  const late = noteOfRestore(41, state.checkpoints)!;
  machine.run(noteOfRestore(50, state.checkpoints)!);
  machine.refused(late);
  assertEquals(state.restoredAt, 50);
});
