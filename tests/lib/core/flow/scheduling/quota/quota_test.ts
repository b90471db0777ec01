import { assertEquals } from "@std/assert";
import { Quota } from "../../../../../../lib/core/flow/scheduling/quota/quota.ts";

const call = (records: number) => ({ records, startMs: 0, endMs: 10 });

Deno.test("A refusal is put down to a new size, then to the open calls, then to the pace", () => {
  const quota = new Quota();
  quota.passed(call(8));
  assertEquals(quota.refused(call(64), 3, 0), "records");
  assertEquals(quota.recordsMax, 16);
  assertEquals(quota.refused(call(8), 3, 0), "calls");
  assertEquals([quota.waitMs(2, 100), quota.waitMs(3, 100)], [0, Infinity]);
  assertEquals(quota.refused(call(8), 0, 0), "pace");
});
