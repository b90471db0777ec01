import { assert, assertEquals, assertRejects } from "@std/assert";
import { SourceClient } from "../../clients/source_client.ts";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import type { Handlers } from "../../lib/core/net/rpc/handler.ts";
import type { MessageInit } from "../../proto/codec.ts";
import type { CheckpointServiceMethods } from "../../proto/messages/checkpoint.ts";
import type { Record, RecordBatch } from "../../proto/messages/common.ts";
import {
  AckStatus,
  type PushResponse,
  type SourceRouterMethods,
} from "../../proto/messages/source.ts";
import {
  AckStatus as PodAckStatus,
  type PushRecordsResponse,
  type SidecarDataPlaneMethods,
} from "../../proto/messages/sidecar.ts";
import { serviceOf } from "../../proto/service.ts";
import { Loopback } from "../../lib/core/net/rpc/loopback.ts";
import { creditRequestMs } from "../../clients/push_stream.ts";
import { sharedBatchBytes } from "../../clients/push_ledger.ts";
import { outcomesIn } from "../../clients/push_error.ts";
import { until } from "../fixtures/time/until.ts";

const router = serviceOf<SourceRouterMethods>("conveyor.source.SourceRouter");
const dataPlane = serviceOf<SidecarDataPlaneMethods>(
  "conveyor.sidecar.SidecarDataPlane",
);
const checkpoint = serviceOf<CheckpointServiceMethods>(
  "conveyor.checkpoint.CheckpointService",
);

function records(count: number): MessageInit<Record>[] {
  return Array.from({ length: count }, (_, at) => ({
    id: { sequenceNumber: BigInt(at + 1) },
  }));
}

/** A push handler that grants `credits`, settles all records, and grants the same credits again. */
function settling(
  seen: bigint[],
  credits: number,
  endAfter = Infinity,
  code = Code.Unavailable,
): NonNullable<Handlers<SourceRouterMethods>["pushRecords"]> {
  return async function* (requests): AsyncGenerator<MessageInit<PushResponse>> {
    yield { credits: { credits: BigInt(credits) } };
    let room = credits;
    let taken = 0;
    for await (const { batch } of requests) {
      const given = batch!.records;
      room -= given.length;
      assert(room >= 0, "more records than credit");
      for (const { id } of given) seen.push(id!.sequenceNumber);
      if (++taken > endAfter) {
        throw new ConveyorError(code, "the router goes");
      }
      yield {
        ack: {
          batchId: batch!.batchId,
          recordAcks: given.map(({ id }) => ({
            recordId: id,
            status: AckStatus.Accepted,
          })),
        },
      };
      room += given.length;
      yield { credits: { credits: BigInt(given.length) } };
    }
  };
}

Deno.test("push() returns an outcome for each record, and keeps to its credit", async () => {
  const seen: bigint[] = [];
  const transport = new Loopback().add(router, {
    pushRecords: settling(seen, 7),
  });
  await using source = new SourceClient(transport, "orders");
  const outcomes = await source.push(records(50));
  assertEquals(outcomes.length, 50);
  assert(outcomes.every(({ status }) => status === AckStatus.Accepted));
  assertEquals(outcomes[9]?.id.sourceId, "orders");
  assertEquals(seen, records(50).map(({ id }) => id!.sequenceNumber!));
});

// A server that stops at once cancels its open streams.
for (const code of [Code.Unavailable, Code.Canceled]) {
  Deno.test(`push() repeats records without an ack after a stream ended with ${Code[code]}`, async () => {
    const seen: bigint[] = [];
    let streams = 0;
    const transport = new Loopback().add(router, {
      pushRecords: (requests, context) => {
        const endAfter = streams++ === 0 ? 2 : Infinity;
        return settling(seen, 10, endAfter, code)(requests, context);
      },
    });
    await using source = new SourceClient(transport, "orders");
    const outcomes = await source.push(records(40));
    assertEquals(outcomes.length, 40);
    assertEquals(streams, 2);
    // The third batch of the first stream arrived, but was never acked.
    assertEquals(seen.filter((sequence) => sequence === 21n).length, 2);
    assertEquals(new Set(seen).size, 40);
  });
}

Deno.test("push() reconnects quickly after a stream with acks, however many streams broke before", async () => {
  let streams = 0;
  const transport = new Loopback().add(router, {
    pushRecords: (requests, context) => {
      streams++;
      return settling([], 10, 1)(requests, context);
    },
  });
  await using source = new SourceClient(transport, "orders");
  const startMs = performance.now();
  await source.push(records(120));
  assertEquals(streams, 12);
  // With growing pauses it would take more than 15 s.
  assert(performance.now() - startMs < 6_000);
});

Deno.test("push() fails at once on a permanent error", async () => {
  const transport = new Loopback().add(router, {
    // deno-lint-ignore require-yield -- it refuses before it answers
    pushRecords: async function* () {
      await Promise.reject(
        new ConveyorError(Code.PermissionDenied, "not you"),
      );
    },
  });
  await using source = new SourceClient(transport, "orders");
  for (let round = 0; round < 2; round++) {
    const error = await assertRejects(
      () => source.push(records(1)),
      ConveyorError,
    );
    assertEquals(error.code, Code.PermissionDenied);
  }
});

Deno.test("push() requests credit if it has none", async () => {
  let asked = 0;
  const extra = Promise.withResolvers<void>();
  const transport = new Loopback().add(router, {
    pushRecords: async function* (requests) {
      for await (const { batch } of requests) {
        yield {
          ack: {
            batchId: batch!.batchId,
            recordAcks: batch!.records.map(({ id }) => ({
              recordId: id,
              status: AckStatus.Accepted,
            })),
          },
        };
      }
    },
    requestCredits: ({ sourceId, requestedCredits }) => {
      assertEquals(sourceId, "orders");
      asked++;
      extra.resolve();
      return { grantedCredits: requestedCredits };
    },
  });
  await using source = new SourceClient(transport, "orders");
  const pushed = source.push(records(3));
  await extra.promise;
  assertEquals((await pushed).length, 3);
  assertEquals(asked, 1);
});

Deno.test("push() requests no credit while its window is full", async () => {
  let asked = 0;
  const transport = new Loopback().add(router, {
    pushRecords: async function* (requests) {
      yield { credits: { credits: 2n } };
      for await (const _ of requests);
    },
    requestCredits: () => ({ grantedCredits: BigInt(++asked) }),
  });
  await using source = new SourceClient(transport, "orders");
  const timeoutMs = 1.5 * creditRequestMs;
  await assertRejects(
    () => source.push(records(3), { timeoutMs }),
    ConveyorError,
  );
  assertEquals(asked, 0);
});

Deno.test("push() uses credit from a router whose clock is behind", async () => {
  const hourMs = 60 * 60_000;
  let asked = 0;
  const transport = new Loopback().add(router, {
    pushRecords: async function* (requests) {
      const expiresAtMs = BigInt(Date.now() - hourMs);
      yield { credits: { credits: 100n, expiresAtMs } };
      for await (const { batch } of requests) {
        const recordAcks = batch!.records.map(({ id }) => ({
          recordId: id,
          status: AckStatus.Accepted,
        }));
        yield { ack: { batchId: batch!.batchId, recordAcks } };
      }
    },
    requestCredits: () => {
      asked++;
      return { grantedCredits: 100n };
    },
  });
  await using source = new SourceClient(transport, "orders");
  assertEquals((await source.push(records(50))).length, 50);
  assertEquals(asked, 0);
});

Deno.test("push() pauses on backpressure, and uses the batch size of the router", async () => {
  const sizes: number[] = [];
  const transport = new Loopback().add(router, {
    pushRecords: async function* (requests) {
      yield { credits: { credits: 100n } };
      yield {
        backpressure: {
          pause: true,
          recommendedBatchSize: 4,
          resumeAfterMs: 20n,
        },
      };
      for await (const { batch } of requests) {
        sizes.push(batch!.records.length);
        yield {
          ack: {
            batchId: batch!.batchId,
            recordAcks: batch!.records.map(({ id }) => ({
              recordId: id,
              status: AckStatus.Accepted,
            })),
          },
        };
      }
    },
  });
  await using source = new SourceClient(transport, "orders");
  await source.push(records(10));
  assertEquals(sizes.slice(-2), [4, 2]);
});

Deno.test("pushAll() counts the outcomes", async () => {
  const seen: bigint[] = [];
  const transport = new Loopback().add(router, {
    pushRecords: settling(seen, 100),
  });
  await using source = new SourceClient(transport, "orders");
  let told = 0;
  const summary = await source.pushAll(records(1_234), {
    onOutcome: () => told++,
  });
  assertEquals(summary, { accepted: 1_234, duplicate: 0, rejected: 0 });
  assertEquals([told, seen.length], [1_234, 1_234]);
});

Deno.test("resumePositions() returns the next sequence number of each partition", async () => {
  const transport = new Loopback().add(checkpoint, {
    getSourceOffset: ({ sourceId }) => ({
      offsets: sourceId === "orders" ? { 0: 7n, 3: 2n ** 64n - 1n } : {},
    }),
  });
  await using source = new SourceClient(transport, "orders");
  assertEquals(
    await source.resumePositions(),
    new Map([[0, 7n], [3, 2n ** 64n - 1n]]),
  );
});

Deno.test("close() makes unsettled pushes fail", async () => {
  const transport = new Loopback().add(router, {
    pushRecords: async function* (requests) {
      yield { credits: { credits: 10n } };
      for await (const _ of requests);
    },
  });
  const source = new SourceClient(transport, "orders");
  const pushed = source.push(records(1));
  const refused = assertRejects(() => pushed, ConveyorError);
  await source.close();
  assertEquals((await refused).code, Code.Canceled);
  await assertRejects(() => source.push(records(1)), ConveyorError);
});

for (const way of ["close", "drain"] as const) {
  Deno.test(`${way}() ends the stream, and opens no other`, async () => {
    const events: string[] = [];
    const transport = new Loopback().add(router, {
      pushRecords: async function* (requests, context) {
        events.push("opened");
        yield* settling([], 10)(requests, context);
        events.push("ended");
      },
    });
    const source = new SourceClient(transport, "orders");
    await source.push(records(3));
    await source[way]();
    await assertRejects(() => source.push(records(1)), ConveyorError);
    assertEquals(events, ["opened", "ended"]);
  });
}

/** A data plane that grants `credits` first. The k-th answer for record n is `statusOf(n, k)`. */
function podAnswering(
  seen: bigint[],
  credits: number,
  statusOf: (sequence: number, time: number) => PodAckStatus,
): NonNullable<Handlers<SidecarDataPlaneMethods>["pushRecords"]> {
  return async function* (
    requests,
  ): AsyncGenerator<MessageInit<PushRecordsResponse>> {
    yield { credits: { granted: BigInt(credits) } };
    for await (const { init, batch } of requests) {
      if (init) assertEquals([init.sourceId, init.pipelineId], ["orders", "p"]);
      if (!batch) continue;
      for (const { id } of batch.records) seen.push(id!.sequenceNumber);
      yield {
        ack: {
          batchId: batch.batchId,
          recordAcks: batch.records.map(({ id: recordId }) => {
            const sequence = recordId!.sequenceNumber;
            const time = seen.filter((each) => each === sequence).length;
            const status = statusOf(Number(sequence), time);
            return { recordId, status, error: PodAckStatus[status] };
          }),
        },
      };
      yield { credits: { granted: BigInt(batch.records.length) } };
    }
  };
}

function sidecarClient(
  pushRecords: Handlers<SidecarDataPlaneMethods>["pushRecords"],
): SourceClient {
  return new SourceClient(
    new Loopback().add(dataPlane, { pushRecords: pushRecords! }),
    "orders",
    { pipelineId: "p" },
  );
}

Deno.test("push() to a sidecar repeats records that are not accepted yet, and keeps the order of outcomes", async () => {
  const seen: bigint[] = [];
  await using source = sidecarClient(
    podAnswering(
      seen,
      4,
      (sequence, time) =>
        sequence % 3 === 0 && time < 3
          ? PodAckStatus.Retry
          : PodAckStatus.Success,
    ),
  );
  const outcomes = await source.push(records(7));
  assertEquals(
    outcomes.map(({ id, status }) => [id.sequenceNumber, status]),
    records(7).map(({ id }) => [id!.sequenceNumber, AckStatus.Accepted]),
  );
  assertEquals(source.refusal, undefined);
  for (const sequence of [3n, 6n]) {
    assertEquals(seen.filter((each) => each === sequence).length, 3);
  }
  assertEquals(seen.length, 7 + 2 * 2);
});

Deno.test("push() to a sidecar keeps the order of records when the sidecar starts to accept them", async () => {
  const taken: bigint[] = [];
  let seen = 0;
  await using source = sidecarClient(async function* (requests) {
    yield { credits: { granted: 100n } };
    const waiting: RecordBatch[] = [];
    let over = false;
    const reading = (async () => {
      for await (const { batch } of requests) if (batch) waiting.push(batch);
      over = true;
    })();
    while (!over) {
      // Records that the source sends in the same turn are in flight together.
      await new Promise((resolve) => setTimeout(resolve));
      for (const { batchId, records } of waiting.splice(0)) {
        const status = ++seen < 5 ? PodAckStatus.Retry : PodAckStatus.Success;
        if (seen >= 5) {
          taken.push(...records.map(({ id }) => id!.sequenceNumber));
        }
        const recordAcks = records.map(({ id }) => ({ recordId: id, status }));
        yield { ack: { batchId, recordAcks } };
      }
    }
    await reading;
  });
  // Each record is too large to share a batch.
  const payload = new Uint8Array(sharedBatchBytes);
  await Promise.all(
    records(3).map((record) => source.push({ ...record, payload })),
  );
  assertEquals(taken, [1n, 2n, 3n]);
});

Deno.test("push() to a sidecar sends on after a refusal, while the accepted records wait for their acks", async () => {
  const taken: bigint[] = [];
  let isPaused = true;
  await using source = sidecarClient(async function* (requests) {
    yield { credits: { granted: 100n } };
    for await (const { batch } of requests) {
      if (!batch) continue;
      const { batchId, records } = batch;
      const status = PodAckStatus.Retry;
      const recordAcks = records.map(({ id }) => ({ recordId: id, status }));
      // One sink is down, so only refusals and empty batches get an answer.
      if (isPaused || records.length === 0) {
        yield { ack: { batchId, recordAcks } };
      } else taken.push(...records.map(({ id }) => id!.sequenceNumber));
      isPaused = false;
    }
  });
  for (const [at, record] of records(3).entries()) {
    source.push(record).catch(() => {});
    await until(() => taken.length > at);
  }
  assertEquals(taken, [1n, 2n, 3n]);
});

Deno.test("push() to a sidecar reports why records wait, and rejects those that fail permanently", async () => {
  const refused = Promise.withResolvers<void>();
  const answer = podAnswering([], 10, (sequence, time) => {
    if (sequence === 1) return PodAckStatus.Failed;
    if (time === 2) refused.resolve();
    return time < 3 ? PodAckStatus.Retry : PodAckStatus.Success;
  });
  await using source = sidecarClient(answer);
  const pushed = source.push(records(2)).catch(outcomesIn);
  await refused.promise;
  assertEquals(source.refusal, "Retry");
  assertEquals((await pushed).map(({ status, error }) => [status, error]), [
    [AckStatus.Rejected, "Failed"],
    [AckStatus.Accepted, "Success"],
  ]);
});

Deno.test("push() to a sidecar waits during backpressure, and for credit", async () => {
  const sizes: number[] = [];
  await using source = sidecarClient(async function* (requests) {
    yield { backpressure: { pause: true, reason: "full" } };
    yield { credits: { granted: 2n } };
    yield { backpressure: { pause: false } };
    for await (const { batch } of requests) {
      if (!batch) continue;
      sizes.push(batch.records.length);
      const recordAcks = batch.records.map(({ id: recordId }) => ({
        recordId,
        status: PodAckStatus.Success,
      }));
      yield { ack: { batchId: batch.batchId, recordAcks } };
      yield { credits: { granted: BigInt(batch.records.length) } };
    }
  });
  await source.push(records(5));
  assertEquals(sizes, [2, 2, 1]);
});

Deno.test("connectToSidecar() names its invalid addresses", async () => {
  const { details } = await assertRejects(
    () => SourceClient.connectToSidecar([], "orders"),
    ConveyorError,
  );
  assertEquals(details[0]?.field, "sidecars");
});

Deno.test("pushes of one turn share a batch, and each ends with its own ack", async () => {
  const batches: string[] = [];
  const gate = Promise.withResolvers<void>();
  await using source = sidecarClient(async function* (requests) {
    yield { credits: { granted: 100n, bufferBytes: 4_096n } };
    for await (const { batch } of requests) {
      if (!batch) continue;
      const { batchId, records } = batch;
      batches.push(records.map(({ recordType }) => recordType).join(" "));
      for (const { id: recordId, recordType } of records.toReversed()) {
        if (recordType === "slow") await gate.promise;
        const status = PodAckStatus.Success;
        yield { ack: { batchId, recordAcks: [{ recordId, status }] } };
      }
    }
  });
  await source.push({ recordType: "lone" });
  const slow = source.push({ recordType: "slow" });
  for (let step = 0; step < 100; step++) await Promise.resolve();
  await source.push({ recordType: "quick" });
  gate.resolve();
  await slow;
  assertEquals(batches, ["lone", "slow quick"]);
});

Deno.test("a client sends on after restarts, while its first record has no ack", async () => {
  let streams = 0;
  let last = 0n;
  let caughtUp = 0;
  const transport = new Loopback().add(router, {
    /** Acks no record, and ends without an error at the records 4 and 7, as a router that stops. */
    async *pushRecords(requests) {
      const stopsAt = [4n, 7n][streams++];
      yield { credits: { credits: 100n } };
      for await (const { batch } of requests) {
        const { batchId, records } = batch!;
        if (records.length === 0) yield { ack: { batchId } };
        last = records.at(-1)?.id?.sequenceNumber ?? last;
        if (last === stopsAt) return;
        if (records.length === 0) caughtUp = streams;
      }
    },
  });
  await using client = new SourceClient(transport, "orders");
  for (const record of records(9)) {
    client.push([record]).catch(() => {});
    const number = record.id!.sequenceNumber;
    await until(() => last === number);
    if (number === 4n) await until(() => caughtUp === 2);
  }
  assertEquals(streams, 3);
});
