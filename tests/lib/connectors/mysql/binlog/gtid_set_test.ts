import { assertEquals, assertThrows } from "@std/assert";
import { GtidSet } from "../../../../../lib/connectors/mysql/binlog/gtid_set.ts";

const { parse } = GtidSet, a = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

Deno.test("GtidSet joins and subtracts the ranges of MySQL, with tags apart", () => {
  const set = parse(`${a}:1-3:5:x:1-2`);
  assertEquals(`${set.with({ source: a, number: 4n })}`, `${a}:1-5,${a}:x:1-2`);
  assertEquals(`${set.minus(parse(`${a}:2:x:1-9`))}`, `${a}:1:3:5`);
  assertEquals([set.count, set.covers(parse(`${a}:1-5`))], [6, false]);
  assertThrows(() => parse("binlog.000001:4"), SyntaxError);
});

Deno.test("GtidSet keeps the last transaction of each domain of MariaDB", () => {
  const set = parse("0-1-5,7-1-2").union(parse("0-2-9,7-1-1"));
  assertEquals([`${set}`, set.count], ["0-2-9,7-1-2", 11]);
  assertEquals(`${set.minus(parse("0-1-5,7-1-2"))}`, "0-2-6 to 9");
});
