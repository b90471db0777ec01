import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../../../lib/base/errors.ts";
import { pipelineBytesMax } from "../../../../../../lib/core/cluster/limits.ts";
import { jointCommands } from "../../../../../../lib/router/handlers/admin/edits/joint_entry.ts";
import { Machine } from "../../../../../fixtures/state/machine.ts";

const edits = (bytes: number) =>
  [..."abc"].map((pipelineId) => ({
    pipelineId,
    config: new Uint8Array(bytes),
    enabled: true,
  }));

Deno.test("jointCommands() needs the new kind of command only for several steps", () => {
  const { state } = new Machine();
  const steps = edits(9).map((createPipeline) => ({ createPipeline }));
  assertEquals(jointCommands(steps.slice(2), state), steps.slice(2));
  const whole = { changePipelines: { steps } };
  assertEquals(jointCommands(steps, state), [whole]);
});

Deno.test("jointCommands() starts large pipelines with its last command, and refuses large edits of running ones", () => {
  const machine = new Machine();
  const { state } = machine;
  const large = edits(pipelineBytesMax);
  const creations = large.map((createPipeline) => ({ createPipeline }));
  const running = jointCommands(creations, state).map((command) => {
    machine.run(command);
    return state.pipelines.list().filter(({ enabled }) => enabled).length;
  });
  assertEquals(running, [0, 0, 0, 3]);
  const updates = large.map((updatePipeline) => ({ updatePipeline }));
  assertThrows(
    () => jointCommands(updates, state),
    ConveyorError,
    "must have at most 2097152 bytes, found 3145",
  );
});

Deno.test("jointCommands() advises several commands if it has too many switches", () => {
  const steps = Array.from({ length: 30_000 }, (_, n) => ({
    setPipelineEnabled: { pipelineId: `${n}`.padStart(70, "p") },
  }));
  assertThrows(
    () => jointCommands(steps, new Machine().state),
    ConveyorError,
    "Use several commands",
  );
});
