import { assertEquals } from "@std/assert";
import type { InboundBatch } from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import { OpenBatches } from "../../../../../lib/core/flow/acks/open_batches.ts";
import { Receipts } from "../../../../../lib/core/flow/acks/receipts.ts";

Deno.test("OpenBatches keeps a batch until its last ack is sent, and then uses its number again", () => {
  const batches = new OpenBatches(new Receipts()), events: string[] = [];
  const batch = {
    open: 1,
    isReturned: true,
    sender: { fence: {}, onAcked: () => events.push("acked") },
    close: () => events.push("closed"),
  } as unknown as InboundBatch;
  batches.register(batch);
  batches.queueAcks(batch);
  batches.queueAcks(batch);
  batches.sendAcks();
  assertEquals([events, batches.fenced, batches.returned], [["acked"], 1, 1]);

  batches.queueAcks(Object.assign(batch, { open: 0 }));
  batches.sendAcks();
  assertEquals(events, ["acked", "acked", "closed"]);
  assertEquals([batches.fenced, batches.returned], [0, 0]);

  const next = { sender: {} } as InboundBatch;
  batches.register(next);
  assertEquals([next.number, next.order, batches.byNumber], [0, 1, [next]]);
});
