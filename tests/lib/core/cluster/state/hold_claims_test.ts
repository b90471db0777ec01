import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { Machine, nodeNamed } from "../../../../fixtures/state/machine.ts";

/** Commits offset `offset` of partition 0 of "a", with this hold. */
function commit(
  machine: Machine,
  offset: bigint | undefined,
  held?: readonly [first: bigint, last: bigint, epoch: number],
): readonly number[] {
  const sources = offset === undefined
    ? []
    : [{ sourceId: "a", partitions: [0], offsets: [offset] }];
  const holds = held === undefined ? [] : [{
    sourceId: "a",
    partitions: [0],
    first: [held[0]],
    last: [held[1]],
    epochs: [held[2]],
  }];
  const { answer } = machine.run({ commitOffsets: { sources, holds } });
  return answer.offsets!.lower;
}

function holdOf({ state }: Machine): unknown {
  return state.partitionHolds.get("a", 0)?.hold;
}

Deno.test("a hold is stored with the offset, or without one, until a commit ends it or passes it", () => {
  const machine = new Machine();
  commit(machine, undefined, [1n, 200n, 0]);
  assertEquals(machine.state.offsets.get("a", 0), undefined);
  assertEquals(holdOf(machine), { first: 1n, last: 200n });
  commit(machine, 100n, [101n, 200n, 0]);
  assertEquals(holdOf(machine), { first: 101n, last: 200n });
  // A commit without a hold moves only the offset.
  commit(machine, 150n);
  assertEquals(holdOf(machine), { first: 151n, last: 200n });
  commit(machine, 150n, [1n, 0n, 0]);
  assertEquals(holdOf(machine), undefined);
  // A late commit does not restore a hold that has ended.
  commit(machine, 300n);
  assertEquals(commit(machine, 100n, [101n, 200n, 0]), [0]);
  assertEquals(holdOf(machine), undefined);
});

Deno.test("a commit of an older epoch changes neither offset nor hold", () => {
  const machine = new Machine();
  commit(machine, 100n);
  machine.run({ resetOffsets: { sourceId: "a", next: 50n } });
  const { epoch } = machine.state.partitionHolds.get("a", 0)!;
  assertEquals(epoch, machine.index);
  assertEquals(commit(machine, 120n), [0]);
  assertEquals(commit(machine, 120n, [121n, 130n, epoch - 1]), [0]);
  assertEquals(machine.state.offsets.get("a", 0)?.offset, 49n);
  assertEquals(holdOf(machine), undefined);
  assertEquals(commit(machine, 60n, [61n, 70n, epoch]), []);
  assertEquals(machine.state.offsets.get("a", 0)?.offset, 60n);
  assertEquals(holdOf(machine), { first: 61n, last: 70n });
});

Deno.test("a node that does not own a pulled partition cannot hold back its offset", () => {
  const machine = new Machine();
  machine.run({ registerNode: nodeNamed(1) });
  const { answer } = machine.run({
    commitOffsets: {
      nodeId: 2,
      sources: [{
        sourceId: "a",
        partitions: [0],
        offsets: [5n],
        pullGeneration: machine.state.nodes.generation,
      }],
      holds: [{
        sourceId: "a",
        partitions: [0],
        first: [6n],
        last: [7n],
        epochs: [0],
      }],
    },
  });
  assertEquals(answer.offsets, { lower: [], fenced: [0] });
  assertEquals(holdOf(machine), undefined);
});

Deno.test("a command whose lists of holds do not match is refused as a whole", () => {
  const machine = new Machine();
  const holds = { sourceId: "a", partitions: [0], first: [1n], last: [2n] };
  const sources = [{ sourceId: "a", partitions: [0], offsets: [1n] }];
  const refused = (more: object) =>
    machine.refused({
      commitOffsets: { sources, holds: [{ ...holds, ...more }] },
    });
  assertEquals(refused({}).code, Code.InvalidArgument);
  assertEquals(refused({ sourceId: "" }).field, "holds.source_id");
});
