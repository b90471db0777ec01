import { assertEquals, assertNotEquals } from "@std/assert";
import { resetMarkOf } from "../../../../../lib/core/flow/calls/reset_mark.ts";
import type { FlowContext } from "../../../../../lib/core/flow/flow_context.ts";

/** Partition 0 of "shop" was reset in epoch 41, and "bank" never. */
const records = {
  bank: { account: { sourceId: "bank" }, partition: 0, epoch: 0 },
  resent: { account: { sourceId: "shop" }, partition: 0, epoch: 41 },
  fresh: { account: { sourceId: "shop" }, partition: 2 ** 30, epoch: 0 },
  inFlight: { account: { sourceId: "shop" }, partition: 0, epoch: 0 },
  unrestored: { account: { sourceId: "bank" }, partition: 0, epoch: 0 },
  letter: undefined,
};

let draws = 0;

function markOf(...names: (keyof typeof records)[]): number {
  const offsets = {
    committed: (id: string, partition: number) =>
      id === "shop" && partition === 0 ? { epoch: 41 } : undefined,
    latestReset: (id: string) => id === "shop" ? 41 : 0,
    restoredAt: () => 7,
  };
  const context = {
    tracker: {
      windowOf: (slot: number) => records[names[slot]!],
      restoredAtOf: (slot: number) => names[slot] === "unrestored" ? 0 : 7,
    },
    ports: { offsets, random: () => ++draws / 100 },
  } as unknown as FlowContext;
  return resetMarkOf(context, Uint32Array.from(names.keys()));
}

Deno.test("a write has the latest reset of its sources as its mark", () => {
  assertEquals(markOf("bank", "letter"), 0);
  assertEquals(markOf("resent"), 41);
  assertEquals(markOf("bank", "fresh"), 41);
});

Deno.test("a write with a record from before the reset has a mark of its own", () => {
  const mark = markOf("resent", "inFlight");
  assertNotEquals(mark, markOf("resent"));
  assertNotEquals(mark, markOf("resent", "inFlight"));
});

Deno.test("a write with a record from before a restore has a mark of its own", () => {
  const mark = markOf("bank", "unrestored");
  assertNotEquals(mark, markOf("bank"));
  assertNotEquals(mark, markOf("bank", "unrestored"));
});
