import { assert, assertEquals } from "@std/assert";
import { Machine, nodeNamed } from "../../../../fixtures/state/machine.ts";

function threeNodes(): Machine {
  const machine = new Machine();
  for (const id of [1, 2, 3]) machine.run({ registerNode: nodeNamed(id) });
  return machine;
}

function exclude(machine: Machine, nodeId: number, ...ids: string[]): void {
  const stages = ids.map((stageId) => ({ stageId }));
  const pipelines = [{ pipelineId: "p", stages, sourceIds: ["p/read", "s"] }];
  machine.run({ reportExclusions: { nodeId, pipelines } });
}

function owners({ state }: Machine, sourceId: string): number[] {
  const all = Array.from(
    { length: 100 },
    (_, partition) => state.nodes.pullOwner(sourceId, partition)!.nodeId,
  );
  return [...new Set(all)].sort();
}

Deno.test("a node that does not run a stage owns no partition of that pipeline, until it reports otherwise", () => {
  const machine = threeNodes();
  exclude(machine, 2, "store");
  assertEquals(machine.state.nodes.generation, machine.index);
  assertEquals(owners(machine, "p/read"), [1, 3]);
  assertEquals(owners(machine, "s"), [1, 3]);
  assertEquals(owners(machine, "other/read"), [1, 2, 3]);
  machine.run({ registerNode: nodeNamed(2, "after a pause") });
  assertEquals(owners(machine, "p/read"), [1, 3]);
  exclude(machine, 2);
  assertEquals(owners(machine, "p/read"), [1, 2, 3]);
  assert(machine.state.nodes.list().every((node) => !("exclusions" in node)));
});

Deno.test("if no node runs all stages, the nodes that run the source own it, and else all nodes", () => {
  const machine = threeNodes();
  exclude(machine, 1, "read");
  exclude(machine, 2, "store");
  exclude(machine, 3, "read", "store");
  assertEquals(owners(machine, "p/read"), [2]);
  assertEquals(owners(machine, "s"), [1, 2, 3]);
  exclude(machine, 2, "read");
  assertEquals(owners(machine, "p/read"), [1, 2, 3]);
});
