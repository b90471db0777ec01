import { assertEquals, assertRejects } from "@std/assert";
import { PushLedger } from "../../clients/push_ledger.ts";
import { PushQueue } from "../../clients/push_queue.ts";
import { PushRetries } from "../../clients/push_retries.ts";
import {
  Rejection,
  rejectionMessage,
} from "../../lib/core/flow/acks/rejection.ts";
import { AckStatus } from "../../proto/messages/source.ts";

const event = (key: number, byte = 0) => ({
  id: { idempotencyKey: Uint8Array.of(key) },
  payload: Uint8Array.of(byte),
});

for (const status of [AckStatus.Accepted, AckStatus.Rejected]) {
  Deno.test(`PushRetries sends a retry only if the first attempt was not settled: ${AckStatus[status]}`, async () => {
    const sent: number[] = [];
    const ack = Promise.withResolvers<void>();
    const retries = new PushRetries(
      new PushQueue(async ({ records }) => {
        sent.push(...records.map(({ payload }) => payload[0]));
        await ack.promise;
        return records.map(({ id }) => ({ id, status, error: "" }));
      }),
    );
    for (let attempt = 0; attempt < 3; attempt++) {
      await assertRejects(() => retries.push([event(1)], { timeoutMs: 1 }));
    }
    const joined = retries.push([event(1), event(1, 7)], {});
    ack.resolve();
    assertEquals((await joined).map((it) => it.status), [status, status]);
    await retries.push([event(1)], {});
    assertEquals(sent, status === AckStatus.Accepted ? [0, 7] : [0, 7, 0]);
  });
}

Deno.test("PushLedger sends no further fresh event of a push after a rejection", async () => {
  const ledger = new PushLedger("s");
  const ids = [1n, 2n, 3n].map((sequenceNumber) => ({ sequenceNumber }));
  const pushed = ledger.add(ids.map((id) => ({ id })), "drawn");
  ledger.ack(ledger.next(1)!.batchId, [{
    recordId: ids[0],
    status: AckStatus.Rejected,
    errorMessage: rejectionMessage(Rejection.NoPipeline),
  }]);
  assertEquals(ledger.next(9), undefined);
  const statuses = (await pushed).map(({ status }) => status);
  assertEquals(statuses, Array(3).fill(AckStatus.Rejected));
});
