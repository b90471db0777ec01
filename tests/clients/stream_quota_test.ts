import { assertEquals } from "@std/assert";
import {
  quotaHoldStreams,
  recordResetsMax,
  StreamQuota,
  type StreamSummary,
} from "../../clients/stream_quota.ts";

const cut: StreamSummary = {
  answered: true,
  acked: false,
  bytes: 1_200_000,
  records: 100,
  lastedMs: 20,
  hasReceipt: false,
  hasArrived: false,
  hasCaughtUp: false,
  isUsedUp: false,
};

Deno.test("StreamQuota halves from the second cut on, and grows again after good streams", () => {
  const quota = new StreamQuota();
  quota.ended(cut, "reset");
  quota.ended(cut, "error");
  assertEquals(quota.bytes, Infinity);
  assertEquals([quota.ended(cut, "reset"), quota.bytes], ["narrowed", 600_000]);
  const good = { ...cut, bytes: 600_000, hasArrived: true, isUsedUp: true };
  for (let n = 0; n < quotaHoldStreams; n++) quota.ended(good, "ok");
  assertEquals(quota.bytes, 600_000);
  assertEquals([quota.ended(good, "ok"), quota.bytes], ["used up", 1_200_000]);
});

Deno.test("StreamQuota blames a record only for quick resets while small messages pass", () => {
  const resetsFor = (more: Partial<StreamSummary>): number => {
    const quota = new StreamQuota();
    const stream = { ...cut, records: 1, hasReceipt: true, ...more };
    for (let resets = 1; resets < 100; resets++) {
      if (quota.ended(stream, "reset") === "too large") return resets;
    }
    return Infinity;
  };
  assertEquals(resetsFor({}), 2 + recordResetsMax);
  assertEquals(resetsFor({ bytes: 100 }), 2 + 4 * recordResetsMax);
  assertEquals(resetsFor({ hasReceipt: false }), Infinity);
  assertEquals(resetsFor({ hasArrived: true }), Infinity);
  assertEquals(resetsFor({ lastedMs: 60_000 }), Infinity);
});
