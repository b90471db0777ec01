import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import { pipelineBytesMax } from "../../../../lib/metadata/limits.ts";
import { jointCommands } from "../../../../lib/router/edits/joint_entry.ts";
import { Machine } from "../../../fixtures/state/machine.ts";

const edits = (bytes: number) =>
  [..."abc"].map((pipelineId) => ({
    pipelineId,
    config: new Uint8Array(bytes),
    enabled: true,
  }));

Deno.test("jointCommands() needs the new kind of command only for several steps", () => {
  const { pipelines } = new Machine().state;
  const steps = edits(9).map((createPipeline) => ({ createPipeline }));
  assertEquals(jointCommands(steps.slice(2), pipelines), steps.slice(2));
  const whole = { changePipelines: { steps } };
  assertEquals(jointCommands(steps, pipelines), [whole]);
});

Deno.test("jointCommands() starts large pipelines with its last command, and refuses large edits of running ones", () => {
  const machine = new Machine();
  const { pipelines } = machine.state;
  const large = edits(pipelineBytesMax);
  const creations = large.map((createPipeline) => ({ createPipeline }));
  const running = jointCommands(creations, pipelines).map((command) => {
    machine.run(command);
    return pipelines.list().filter(({ enabled }) => enabled).length;
  });
  assertEquals(running, [0, 0, 0, 3]);
  const updates = large.map((updatePipeline) => ({ updatePipeline }));
  assertThrows(
    () => jointCommands(updates, pipelines),
    ConveyorError,
    "must have at most 2097152 bytes together",
  );
});
