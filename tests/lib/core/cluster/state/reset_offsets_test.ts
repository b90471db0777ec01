import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { Machine } from "../../../../fixtures/state/machine.ts";

function filled(): Machine {
  const machine = new Machine();
  machine.run({
    commitOffsets: {
      sources: [{ sourceId: "a", partitions: [0, 1], offsets: [100n, 200n] }],
      holds: [{
        sourceId: "a",
        partitions: [1, 2],
        first: [201n, 5n],
        last: [300n, 6n],
        epochs: [0, 0],
      }],
    },
  });
  return machine;
}

function offsetsOf({ state }: Machine): unknown {
  return state.offsets.list("a").map((each) => [each.partition, each.offset]);
}

Deno.test("resetOffsets() lowers one partition or all known ones, and removes their holds", () => {
  const machine = filled();
  const one = machine.run({
    resetOffsets: { sourceId: "a", partitions: [1], next: 51n },
  });
  assertEquals(one.events, [
    { kind: "offsetsReset", sourceId: "a", partitions: [1] },
  ]);
  assertEquals(offsetsOf(machine), [[0, 100n], [1, 50n]]);
  const all = machine.run({ resetOffsets: { sourceId: "a" } });
  assertEquals(all.events, [
    { kind: "offsetsReset", sourceId: "a", partitions: [0, 1, 2] },
  ]);
  assertEquals([offsetsOf(machine), machine.state.offsets.size], [[], 0]);
  assertEquals(
    machine.state.partitionHolds.list("a"),
    [0, 1, 2].map((partition) => ({
      partition,
      hold: undefined,
      epoch: machine.index,
    })),
  );
});

Deno.test("resetOffsets() refuses a higher offset and an unknown partition", () => {
  const machine = filled();
  const refused = (fields: object) => {
    const resetOffsets = { sourceId: "a", ...fields };
    const { code, field, rule } = machine.refused({ resetOffsets });
    return [code, field, rule];
  };
  assertEquals(refused({ partitions: [0, 1], next: 102n }), [
    Code.InvalidArgument,
    "next",
    "must be at most 101, where partition 0 goes on",
  ]);
  assertEquals(refused({ partitions: [7] }).slice(0, 2), [
    Code.NotFound,
    "partition",
  ]);
  assertEquals(refused({ sourceId: "b" }).slice(0, 2), [
    Code.NotFound,
    "source_id",
  ]);
  assertEquals(refused({ sourceId: "" })[0], Code.InvalidArgument);
});

Deno.test("skipRefused() ends holds without changing offsets, because routers know what is in flight", () => {
  const machine = filled();
  const skip = (partitions: number[]) =>
    machine.run({ skipRefused: { sourceId: "a", partitions } }).events;
  assertEquals(skip([0]), []);
  assertEquals(skip([0, 1]), [
    { kind: "refusedSkipped", sourceId: "a", partitions: [1] },
  ]);
  assertEquals(skip([]), [
    { kind: "refusedSkipped", sourceId: "a", partitions: [2] },
  ]);
  assertEquals(offsetsOf(machine), [[0, 100n], [1, 200n]]);
  assertEquals(machine.state.partitionHolds.list("a"), []);
  assertEquals(
    machine.refused({ skipRefused: {} }).field,
    "source_id",
  );
});
