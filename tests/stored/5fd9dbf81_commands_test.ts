/** Goal: a log that deletes a checkpoint keeps its effect. Method: commands that 5fd9dbf81 has encoded, one in each line. */
import { assertEquals } from "@std/assert";
import { State } from "../../lib/core/cluster/state/state.ts";

const file = new URL(
  "../fixtures/releases/5fd9dbf81/commands.hex",
  import.meta.url,
);

Deno.test("a stored command deletes the checkpoint of one service", () => {
  const state = new State();
  for (const line of Deno.readTextFileSync(file).trim().split(/\r?\n/)) {
    state.apply(Uint8Array.fromHex(line), { atMs: 1, level: 13 });
  }
  const left = state.checkpoints.under("").map(({ serviceId }) => serviceId);
  assertEquals(left, ["kept"]);
});
