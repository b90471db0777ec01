import { assertEquals } from "@std/assert";
import {
  type AssignmentRecord,
  claimed,
  doubtsMax,
  freeAssignment,
  type InDoubtWrite,
  repaired,
  withDoubt,
  withoutLease,
} from "../../../../lib/core/pull/assignment_record.ts";

const at = (cursor: string) => ({ cursor, epoch: 0 });
const held = claimed(freeAssignment, "a", { from: at("0") });

Deno.test("a takeover leaves a fresh doubt, until the lost holder says that no write was late", () => {
  const taken = claimed(held, "b", { from: at("5"), waitMs: 30 });
  assertEquals(taken, {
    holder: "b",
    doubts: [{ leaseId: "a", from: at("5"), waitMs: 30, isFresh: true }],
    tracksFresh: true,
  });
  assertEquals(withoutLease(taken, "a"), { ...taken, doubts: [] });
  assertEquals(withoutLease(held, "a"), { doubts: [], tracksFresh: true });
});

Deno.test("a doubt is no longer fresh if its stored record lacks tracksFresh", () => {
  const taken = claimed(held, "b", { from: at("5"), waitMs: 30 });
  const isFresh = (record: AssignmentRecord) =>
    claimed(record, "c", { from: at("9") }).doubts[0]!.isFresh;
  assertEquals(isFresh(withoutLease(taken, "b")), true);
  assertEquals(isFresh({ holder: "old", doubts: taken.doubts }), false);
  assertEquals(isFresh({ doubts: taken.doubts }), false);
});

Deno.test("a repair ends a doubt about calls, and keeps the place of a lost lease", () => {
  const lease: InDoubtWrite = {
    leaseId: "a",
    from: at("5"),
    waitMs: 30,
    isFresh: true,
  };
  const calls: InDoubtWrite = { leaseId: "calls/1", from: at("7"), waitMs: 30 };
  const both = [lease, calls].reduce(withDoubt, freeAssignment);
  assertEquals([lease, calls].reduce(repaired, both).doubts, [
    { leaseId: "a", from: at("5") },
  ]);
});

Deno.test("a doubt that has changed during its repair needs another one", () => {
  const done: InDoubtWrite = { leaseId: "a", from: at("5"), waitMs: 30 };
  for (
    const change of [{ waitMs: 0 }, { stages: ["p/out"] }, { revision: 2 }]
  ) {
    const record = withDoubt(freeAssignment, { ...done, ...change });
    assertEquals(repaired(record, done), record);
  }
});

Deno.test("at the limit, a doubt without a repair goes, or else one reread covers the two oldest", () => {
  const doubts = Array.from(
    { length: doubtsMax + 1 },
    (_, n): InDoubtWrite => ({
      leaseId: `${n}`,
      from: at(`${n}`),
      waitMs: 10 * (n + 1),
      isFresh: true,
    }),
  );
  const stored = (doubts: InDoubtWrite[]) =>
    doubts.reduce(withDoubt, freeAssignment).doubts;
  assertEquals(
    stored(doubts.with(1, { leaseId: "1", from: at("1") })),
    doubts.toSpliced(1, 1),
  );
  assertEquals(stored(doubts), [
    { leaseId: "1/and earlier", from: at("0"), waitMs: 20 },
    ...doubts.slice(2),
  ]);
});
