import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../lib/base/random.ts";
import { rereadsMax } from "../../../../lib/records/limits.ts";
import {
  claimed,
  freeShare,
  reread,
  withLateWrite,
  withoutLease,
} from "../../../../lib/records/pull/share_record.ts";

const at = (cursor: number) => ({ cursor: `${cursor}`, epoch: 0 });

Deno.test("a holder that has lost its share decides whether it is read again from the place of the takeover", () => {
  const taken = claimed(claimed(freeShare, "a", { from: at(0) }), "b", {
    from: at(5),
  });
  assertEquals(taken, { holder: "b", doubts: [{ leaseId: "a", from: at(5) }] });
  const report = { leaseId: "a", from: at(9) };
  assertEquals(withoutLease(taken, "a"), { holder: "b", doubts: [] });
  assertEquals(withLateWrite(taken, { ...report, waitMs: 0 })?.doubts, [{
    leaseId: "a",
    from: at(5),
    waitMs: 0,
  }]);
  assertEquals(
    withLateWrite(taken, { ...report, leaseId: "forgotten", waitMs: 0 }),
    undefined,
  );
  assertEquals(withoutLease(taken, "b"), {
    doubts: taken.doubts,
  });
});

Deno.test("a reread from before a reset keeps the places of later doubts", () => {
  const before = { leaseId: "a", from: at(1), waitMs: 0 };
  const after = { leaseId: "b", from: { cursor: "7", epoch: 1 }, waitMs: 0 };
  assertEquals(reread({ doubts: [before, after] }, before).doubts[1], after);
});

Deno.test("a reread never moves the cursor forward, whatever the order of takeovers and reports", () => {
  const random = seededRandom(1);
  let record = freeShare, cursor = 0, rereads = 0;
  for (let step = 0; step < 2_000; step++) {
    cursor += Math.floor(random() * 5);
    const doubt = record.doubts[Math.floor(random() * record.doubts.length)];
    if (!doubt || random() < 0.3) {
      record = claimed(record, `${step % 7}`, {
        from: at(cursor),
        ...random() < 0.5 && { waitMs: 9 },
      });
    } else if (doubt.waitMs === undefined) {
      record = withLateWrite(record, {
        ...doubt,
        from: at(cursor),
        waitMs: 0,
      })!;
    } else {
      assert(Number(doubt.from.cursor) <= cursor);
      cursor = Number(doubt.from.cursor);
      record = reread(record, doubt);
      rereads++;
    }
    assert(record.doubts.length <= rereadsMax);
  }
  assert(rereads > 100);
});
