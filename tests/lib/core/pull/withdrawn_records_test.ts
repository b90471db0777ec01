import { assertEquals } from "@std/assert";
import {
  runsOf,
  type SentRecord,
  WithdrawnRecords,
  withdrawnRecordsMax,
} from "../../../../lib/core/pull/withdrawn_records.ts";

function sent(number: number, place: SentRecord["place"] = "held"): SentRecord {
  return { number, holder: 1, place };
}

Deno.test("WithdrawnRecords apply acks until the records arrive again", () => {
  const records = new WithdrawnRecords();
  for (const n of [1, 2, 3, 4]) records.add(`key ${n}`, sent(n));
  assertEquals([records.settle(1), records.settle(1)], [true, false]);
  records.reject(2);
  assertEquals(records.take("key 3"), sent(3));
  records.leave(2);
  assertEquals(records.take("key 4"), sent(4));
  records.leave(1);
  assertEquals(
    [1, 2, 3].map((n) => records.take(`key ${n}`)?.place),
    ["settled", "free", undefined],
  );
  assertEquals([records.size, records.settle(9)], [0, false]);
});

Deno.test("WithdrawnRecords remove the oldest record if there are too many", () => {
  const records = new WithdrawnRecords();
  for (let n = 0; n <= withdrawnRecordsMax; n++) records.add(`${n}`, sent(n));
  assertEquals(records.size, withdrawnRecordsMax);
  assertEquals(records.take("0"), undefined);
  assertEquals(records.take("1"), sent(1));
});

Deno.test("runsOf() groups new records, and records with consecutive numbers", () => {
  const records = [undefined, undefined, sent(5), sent(6), sent(8), undefined];
  assertEquals(
    runsOf(records).map(({ from, to, sent }) => [from, to, sent?.length]),
    [[0, 2, undefined], [2, 4, 2], [4, 5, 1], [5, 6, undefined]],
  );
  assertEquals(runsOf([]), []);
});
