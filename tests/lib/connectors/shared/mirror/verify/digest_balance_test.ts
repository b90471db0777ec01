import { assertEquals } from "@std/assert";
import {
  BucketBalance,
  UnmatchedRows,
} from "../../../../../../lib/connectors/shared/mirror/verify/digest_balance.ts";

Deno.test("BucketBalance adds pages exactly, and names each bucket with another count or sum", () => {
  const balance = new BucketBalance(), large = 2n ** 70n;
  balance.add("source", [[1, 1, "-5"], [2, 1, `${large}`], [3, 2, "7"]]);
  balance.add("target", [[1, 2, "4"], [2, 1, `${large + 1n}`], [3, 1, "7"]]);
  balance.add("source", [[1, 1, "9"]]);
  balance.add("target", [[4, 2, "0"]]);
  assertEquals(balance.differing(), [2, 3, 4]);
  assertEquals(balance.rows, { source: 5, target: 6 });
});

Deno.test("UnmatchedRows cancels a row only against an equal row of the other side", () => {
  const rows = new UnmatchedRows();
  rows.add("target", ['["1","a"]', '["2","b"]', '["3","c"]', '["3","c"]']);
  rows.add("source", ['["9","b"]', '["1","a"]']);
  assertEquals(rows.keys("source"), [["b"]]);
  assertEquals(rows.keys("target"), [["b"], ["c"]]);
});
