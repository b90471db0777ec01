import { assertEquals, assertRejects } from "@std/assert";
import { PushLedger } from "../../clients/push_ledger.ts";
import { PushQueue } from "../../clients/push_queue.ts";
import { PushRetries } from "../../clients/push_retries.ts";
import {
  Rejection,
  rejectionMessage,
} from "../../lib/core/flow/acks/rejection.ts";
import { seriesOf } from "../../lib/core/records/batch_marks.ts";
import { AckStatus } from "../../proto/messages/source.ts";

const event = (key: number, byte = 0) => ({
  id: { idempotencyKey: Uint8Array.of(key) },
  payload: Uint8Array.of(byte),
});

for (const status of [AckStatus.Accepted, AckStatus.Rejected]) {
  Deno.test(`PushRetries gives a retry the number of the first attempt only if that was settled: ${AckStatus[status]}`, async () => {
    const sent: string[] = [];
    let next = 1n;
    const ack = Promise.withResolvers<void>();
    const retries = new PushRetries(
      new PushQueue(async ({ records }) => {
        const ids = records.map(({ id, payload }) => {
          const sequenceNumber = id.sequenceNumber ?? next++;
          sent.push(`${payload[0]} as ${sequenceNumber}`);
          return { ...id, sequenceNumber };
        });
        await ack.promise;
        return ids.map((id) => ({ id, status, error: "" }));
      }),
    );
    for (let attempt = 0; attempt < 3; attempt++) {
      await assertRejects(() => retries.push([event(1)], { timeoutMs: 1 }));
    }
    await assertRejects(() => retries.push([event(2, 2)], { timeoutMs: 1 }));
    const joined = retries.push([event(1), event(1, 7)], {});
    ack.resolve();
    assertEquals((await joined).map((it) => it.status), [status, status]);
    // Only the caller of the second event has had no ack.
    await retries.push([event(1)], {});
    await retries.push([event(2, 2)], {});
    await retries.push([event(2, 2)], {});
    const last = status === AckStatus.Accepted
      ? ["2 as 2", "2 as 5"]
      : ["2 as 5", "2 as 6"];
    assertEquals(sent, ["0 as 1", "2 as 2", "7 as 3", "0 as 4", ...last]);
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

Deno.test("PushLedger gives the batches of one call one series", () => {
  const ledger = new PushLedger("s");
  let sequenceNumber = 0n;
  const add = (length: number, series?: number) => {
    const next = () => ({ id: { sequenceNumber: ++sequenceNumber } });
    void ledger.add(Array.from({ length }, next), "numbered", series);
  };
  const stream = ledger.newSeries();
  add(3);
  add(1, stream);
  add(2, stream);
  add(2);
  const series = [];
  for (let batch; (batch = ledger.next(2));) {
    series.push(seriesOf(batch.batchId));
  }
  assertEquals(series, [1, 1, stream, stream, undefined]);
});
