import { assertEquals } from "@std/assert";
import type { Pipeline } from "../../../../../proto/messages/state.ts";
import { Machine } from "../../../../fixtures/state/machine.ts";

Deno.test("PipelineIndex follows each change, and reads only the changed pipelines", () => {
  const machine = new Machine();
  const read: string[] = [];
  const namesOf = ({ pipelineId, config }: Pipeline) => {
    read.push(pipelineId);
    return [...config].map(String);
  };
  const index = () => machine.state.pipelines.index(namesOf);
  const found = (...names: string[]) =>
    index().find(names).map(({ pipelineId }) => pipelineId).join();
  const pipeline = (pipelineId: string, ...names: number[]) => ({
    pipelineId,
    config: Uint8Array.from(names),
  });
  machine.run({ createPipeline: pipeline("b", 1, 1, 2) });
  machine.run({ createPipeline: pipeline("a", 2) });
  assertEquals(
    [found("1"), found("1", "2"), index().count("1")],
    ["b", "a,b", 2],
  );
  assertEquals(read.splice(0), ["a", "b"]);

  machine.run({ updatePipeline: pipeline("b", 3) });
  machine.run({ createPipeline: pipeline("c", 3) });
  machine.run({ deletePipeline: { pipelineId: "c" } });
  assertEquals(read, []);
  assertEquals([found("2"), found("3"), index().count("1")], ["a", "b", 0]);
  assertEquals(read, ["b"]);

  machine.run({ deletePipeline: { pipelineId: "a" } });
  machine.run({ setPipelineEnabled: { pipelineId: "b", enabled: true } });
  assertEquals(index().find(["2", "3"]), machine.state.pipelines.list());
});
