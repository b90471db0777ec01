import { assertEquals } from "@std/assert";
import { rejectionLogMs } from "../../clients/limits.ts";
import { RejectionLog } from "../../clients/rejection_log.ts";
import { onLine } from "../../lib/base/log.ts";
import { AckStatus } from "../../proto/messages/source.ts";
import { ManualTime } from "../fixtures/time/manual_time.ts";

Deno.test("RejectionLog writes one line in each period, and keeps no timer when rejections end", async () => {
  const counts: unknown[] = [];
  using stack = new DisposableStack();
  stack.defer(onLine(({ fields }) => counts.push(fields.records)));
  const time = new ManualTime();
  const rejections = new RejectionLog("orders", time);
  const add = (status: AckStatus) =>
    rejections.add([{ id: {}, status, error: "" }]);
  add(AckStatus.Duplicate);
  for (let n = 0; n < 100; n++) add(AckStatus.Rejected);
  await time.advance(3 * rejectionLogMs);
  assertEquals([counts, time.waiting], [[1, 99], 0]);
});
