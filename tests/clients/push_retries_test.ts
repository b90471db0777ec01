import { getEventListeners } from "node:events";
import { assertEquals, assertRejects } from "@std/assert";
import { PushLedger, type RecordOutcome } from "../../clients/push_ledger.ts";
import { PushQueue } from "../../clients/push_queue.ts";
import { PushRetries } from "../../clients/push_retries.ts";
import { leftKeyMs } from "../../lib/base/left_keys.ts";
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

/** A client whose router answers when the test says so. Events are named by their keys. */
function slowClient() {
  const sent: string[] = [];
  const acks = new Map<number, (status: AckStatus) => void>();
  let next = 1n, fail = (_: Error) => {};
  const queue = new PushQueue(({ records, areFresh, soFar }) => {
    assertEquals(areFresh, true);
    const { promise, resolve, reject } = Promise.withResolvers<
      RecordOutcome[]
    >();
    fail = reject;
    for (const [at, record] of records.entries()) {
      const key = record.id.idempotencyKey[0];
      const sequenceNumber = record.id.sequenceNumber ?? next++;
      sent.push(`${key} as ${sequenceNumber}`);
      acks.set(key, (status) => {
        soFar[at] = { id: { ...record.id, sequenceNumber }, status, error: "" };
        if (records.every((_, n) => soFar[n])) resolve(soFar);
      });
    }
    return promise;
  });
  const retries = new PushRetries(queue);
  const push = (keys: number[], options = {}) =>
    retries.push(keys.map((key) => event(key)), options);
  return {
    push,
    /** What the router has got since the last call. */
    sent: () => sent.splice(0),
    fail: (error: Error) => fail(error),
    async ack(key: number, status = AckStatus.Accepted) {
      acks.get(key)!(status);
      await new Promise(setImmediate);
    },
    /** Pushes, and leaves after `meanwhile`. */
    async leave(keys: number[], meanwhile = async () => {}) {
      const stop = new AbortController();
      const pushed = push(keys, { signal: stop.signal });
      await meanwhile();
      stop.abort();
      await assertRejects(() => pushed, Error, "signal aborted");
    },
  };
}

const statusesOf = async (pushed: Promise<readonly RecordOutcome[]>) =>
  (await pushed).map(({ status }) => AckStatus[status]);

Deno.test("a retry sends the settled events of a push under their numbers, and waits for the others", async () => {
  const client = slowClient();
  await client.leave([1, 2, 3], () => client.ack(1));
  client.sent();
  const retry = client.push([1, 2, 3, 4]);
  assertEquals(client.sent(), ["1 as 1", "4 as 4"]);
  await client.ack(1, AckStatus.Duplicate);
  for (const key of [2, 3, 4]) await client.ack(key);
  assertEquals(await statusesOf(retry), Array(4).fill("Accepted"));
});

Deno.test("an event whose retry has had the ack is new, also after the rest of its first push is settled", async () => {
  const client = slowClient();
  await client.leave([1, 2], () => client.ack(1));
  const retry = client.push([1]);
  await client.ack(1, AckStatus.Duplicate);
  await retry;
  await client.ack(2);
  client.sent();
  await client.leave([1, 2]);
  assertEquals(client.sent(), ["1 as 3", "2 as 2"]);
});

Deno.test("after a retry with a rejection, only the rejected event gets a new number", async () => {
  const client = slowClient();
  await client.leave([1]);
  const retry = client.push([1, 2]);
  await client.ack(1);
  await client.ack(2, AckStatus.Rejected);
  assertEquals(await statusesOf(retry), ["Accepted", "Rejected"]);
  client.sent();
  await client.leave([1, 2]);
  assertEquals(client.sent(), ["1 as 1", "2 as 3"]);
});

Deno.test("a retry whose caller leaves keeps the numbers of the events that it has sent", async () => {
  const client = slowClient();
  await client.leave([1]);
  await client.leave([1, 2], () => client.ack(2));
  await client.leave([2]);
  assertEquals(client.sent(), ["1 as 1", "2 as 2", "2 as 2"]);
});

Deno.test("a retry fails with the stream of its first attempt, and the next one is sent", async () => {
  const client = slowClient();
  await client.leave([1]);
  const retry = client.push([1]);
  client.fail(new Error("The stream broke"));
  await assertRejects(() => retry, Error, "The stream broke");
  await client.leave([1]);
  assertEquals(client.sent(), ["1 as 1", "1 as 2"]);
});

Deno.test("a retry does not wait if its signal has aborted", async () => {
  const client = slowClient();
  await client.leave([1]);
  await assertRejects(() => client.push([1], { signal: AbortSignal.abort() }));
  assertEquals(client.sent(), ["1 as 1"]);
});

Deno.test("a retry that has its ack lets go of its signal", async () => {
  const client = slowClient(), { signal } = new AbortController();
  await client.leave([1]);
  const retry = client.push([1], { signal });
  await client.ack(1);
  await retry;
  assertEquals(getEventListeners(signal, "abort"), []);
});

Deno.test("an event gets a new number once its first attempt is forgotten", async () => {
  const client = slowClient(), { now } = performance;
  let nowMs = 0;
  performance.now = () => nowMs;
  try {
    await client.leave([1]);
    await client.ack(1);
    nowMs = 1.5 * leftKeyMs;
    await client.leave([2]);
    nowMs = 2 * leftKeyMs;
    await client.leave([1, 2]);
    assertEquals(client.sent(), ["1 as 1", "2 as 2", "1 as 3"]);
  } finally {
    performance.now = now;
  }
});
