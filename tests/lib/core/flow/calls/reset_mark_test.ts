import { assertEquals } from "@std/assert";
import { firstMarked } from "../../../../../lib/core/flow/calls/reset_mark.ts";
import type { FlowContext } from "../../../../../lib/core/flow/flow_context.ts";

/** Partition 0 of "shop" was reset in epoch 41, and "bank" never. */
const records = {
  bank: { account: { sourceId: "bank" }, partition: 0, epoch: 0 },
  resent: { account: { sourceId: "shop" }, partition: 0, epoch: 41 },
  fresh: { account: { sourceId: "shop" }, partition: 2 ** 30, epoch: 0 },
  inFlight: { account: { sourceId: "shop" }, partition: 0, epoch: 0 },
  unrestored: { account: { sourceId: "bank" }, partition: 0, epoch: 0 },
  pushed: { account: { sourceId: "bank" }, partition: 1, epoch: 0 },
  letter: undefined,
};

let draws = 0;

const marked = (...names) => markedIn({ ownMark: 0 }, ...names);

function markedIn(batch, ...names: (keyof typeof records)[]) {
  const offsets = {
    committed: (id: string, partition: number) =>
      id === "shop" && partition === 0 ? { epoch: 41 } : undefined,
    latestReset: (id: string) => id === "shop" ? 41 : 0,
    restoredAt: () => 7,
  };
  const context = {
    tracker: {
      windowOf: (slot: number) => records[names[slot]!],
      batchOf: (slot: number) => ({
        restoredAt: names[slot] === "unrestored" ? 0 : 7,
        hasSender: names[slot] === "pushed",
      }),
    },
    ports: { offsets, random: () => ++draws / 100 },
  } as unknown as FlowContext;
  return firstMarked(context, batch, Uint32Array.from(names.keys()));
}

Deno.test("a write has the latest reset of its source as its mark", () => {
  assertEquals(marked("bank", "letter"), { count: 2, mark: 0 });
  assertEquals(marked("resent", "fresh"), { count: 2, mark: 41 });
});

Deno.test("a write ends before a record with another mark", () => {
  assertEquals(marked("bank", "fresh", "bank"), { count: 1, mark: 0 });
  assertEquals(marked("fresh", "bank"), { count: 1, mark: 41 });
  assertEquals(marked("resent", "inFlight"), { count: 1, mark: 41 });
  assertEquals(marked("bank", "unrestored"), { count: 1, mark: 0 });
});

Deno.test("a write of records from before a reset or a restore has a mark of its own", () => {
  const writes = [
    marked("inFlight", "unrestored", "resent"),
    marked("inFlight", "inFlight"),
    marked("unrestored", "unrestored", "bank"),
  ];
  assertEquals(writes.map(({ count }) => count), [2, 2, 2]);
  assertEquals(new Set([0, 41, ...writes.map(({ mark }) => mark)]).size, 5);
});

Deno.test("pushed records have the mark of their write, also in its retry", () => {
  const batch = { ownMark: 0 };
  const { count, mark } = markedIn(batch, "pushed", "pushed", "inFlight");
  assertEquals([count, markedIn(batch, "pushed").mark], [2, mark]);
  const others = [marked("pushed"), markedIn(batch, "inFlight")];
  assertEquals(new Set([0, mark, ...others.map((it) => it.mark)]).size, 4);
});
