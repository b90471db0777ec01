import { assertEquals } from "@std/assert";
import { GtidSet } from "../../../../../lib/connectors/mysql/binlog/gtid_set.ts";
import { Transactions } from "../../../../../lib/connectors/mysql/changes/transactions.ts";

const source = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

/** The cursor is inside the transaction 2. Another server then sends these. */
function numbersOf(...gtids: bigint[]): number[] {
  const done = GtidSet.parse(`${source}:1`);
  const last = { gtid: `${source}:2`, stamp: 0, rows: 1 };
  const start = { done, from: done, server: 1, number: 7, last };
  const transactions = new Transactions(start, 2);
  return gtids.map((number) => {
    const gtid = { source, number };
    transactions.begin({ kind: "begin", gtid, micros: 0, stamp: 0 });
    transactions.commit();
    return transactions.cursor.number;
  });
}

Deno.test("a transaction that was read in part keeps its number, unless the new server has logged another one first", () => {
  assertEquals(numbersOf(2n, 3n), [7, 8]);
  assertEquals(numbersOf(3n, 2n, 4n), [8, 9, 10]);
});
