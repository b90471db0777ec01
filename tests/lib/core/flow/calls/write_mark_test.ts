import { assert, assertEquals } from "@std/assert";
import { firstMarked } from "../../../../../lib/core/flow/calls/write_mark.ts";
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

const marked = (...names) => markedIn({ ownMark: 0 }, ...names);

function markedIn(batch, ...names: (keyof typeof records)[]) {
  const offsets = {
    committed: (id: string, partition: number) =>
      id === "shop" && partition === 0 ? { epoch: 41 } : undefined,
    restoredAt: () => 7,
  };
  const context = {
    tracker: {
      windowOf: (slot: number) => records[names[slot]!],
      batchOf: (slot: number) => ({
        restoredAt: names[slot] === "unrestored" ? 0 : 7,
      }),
    },
    ports: { offsets, clock: { nowMs: () => 1.8e12 } },
  } as unknown as FlowContext;
  return firstMarked(context, batch, Uint32Array.from(names.keys()));
}

Deno.test("a write has a higher mark than all before it, and keeps it in its retry", () => {
  const batch = { ownMark: 0 };
  const before = marked("bank").mark;
  const { count, mark } = markedIn(batch, "bank", "resent", "fresh");
  assertEquals([count, markedIn(batch, "fresh").mark], [3, mark]);
  assert(before >= 1.8e15 && mark > before);
});

Deno.test("records from before a reset or a restore have a mark of their own", () => {
  const batch = { ownMark: 0 };
  const before = marked("bank").mark;
  const outdated = markedIn(batch, "inFlight", "unrestored", "resent");
  const present = markedIn(batch, "resent", "inFlight");
  assertEquals([outdated.count, present.count], [2, 1]);
  assert(before < outdated.mark && outdated.mark < present.mark);
});

Deno.test("replayed dead letters have no mark", () => {
  assertEquals(marked("letter", "letter", "bank"), { count: 2, mark: 0 });
  assertEquals(marked("letter"), { count: 1, mark: 0 });
});
