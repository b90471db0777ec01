import { checkExpressions as check } from "../../../../fixtures/flow/expressions.ts";

Deno.test("expressions compare JSON integers exactly, over int64 and uint64", () => {
  check(true, [
    "record.payload.id == 1780921717355446273",
    "record.payload.id == 1780921717355446273u",
    "record.payload.id != 1780921717355446272",
    "record.payload.id > 1780921717355446272 && record.payload.id < record.payload.next",
    "record.payload.id in [1780921717355446273]",
    "record.payload.id in record.payload.ids && 1780921717355446273 in record.payload.ids",
    "!(1780921717355446272 in record.payload.ids)",
    "record.payload.ids == [1780921717355446273, 3]",
    "string(record.payload.id) == '1780921717355446273'",
    "int(record.payload.id) == 1780921717355446273",
    "{1780921717355446273: 'a'}[record.payload.id] == 'a'",
    "record.payload.most == 18446744073709551615u",
    "record.payload.least == -9007199254740993",
    "(true ? record.payload.id : 0) == 1780921717355446273",
  ]);
  check(false, [
    "record.payload.id == 1780921717355446272",
    "record.payload.id == record.payload.next",
  ]);
});

Deno.test("expressions calculate with JSON numbers as doubles, whatever the other operand is", () => {
  check(true, [
    "record.payload.count + 1 == 4 && 1 + record.payload.count == 4",
    "record.payload.count / 2 == 1.5 && 2 * record.payload.delay == 35",
    "record.payload.delay * 1.1 + 5 > 24",
    "record.payload.count % 2 == 1 && record.payload.id % 2 == 1",
    "record.payload.id / record.payload.next < 1.1",
    "record.payload.id * 1000000 > 0 && record.payload.id + 0.5 > 1.0",
    "record.payload.count * record.partition == 9",
    "record.payload.count * size(record.payload.items) == 6",
    "(has(record.payload.count) ? record.payload.count : 0) / 2 == 1.5",
    "record.payload.items.map(i, i.qty * 2) == [2, 10]",
    "record.payload.items[record.payload.count - 2].sku == 'b'",
    "{3: 'a'}[record.payload.count] == 'a'",
    "record.partition in record.payload.ids && record.payload.count in [3u]",
    "record.payload.name.substring(record.payload.count - 1) == 'ï'",
    "timestamp(record.payload.time) == timestamp('2026-01-02T00:00:00Z')",
    "7 / 2 == 3 && dyn(7) / 2 == 3",
  ]);
  check("fails", ["record.payload.count % 0 == 1"]);
});
