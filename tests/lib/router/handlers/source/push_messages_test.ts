import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { Outcome } from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import {
  Rejection,
  rejectionMessage,
} from "../../../../../lib/core/flow/acks/rejection.ts";
import {
  ackMessage,
  grantMessage,
  pressureMessage,
} from "../../../../../lib/router/handlers/source/push_messages.ts";
import { codecOf } from "../../../../../proto/codec.ts";
import type { PushResponse } from "../../../../../proto/messages/source.ts";
import { RecordView } from "../../../../../proto/record_view.ts";
import { schema } from "../../../../../proto/schema.ts";
import { inboundOf, viewOf } from "../../../../fixtures/flow/record_buffers.ts";
import { randomBatch } from "../../../../fixtures/wire/random_records.ts";
import { recordBatchMessage } from "../../../../fixtures/wire/record_messages.ts";

const codec = codecOf<PushResponse>(
  schema.lookupType("conveyor.source.PushResponse"),
);

Deno.test("ackMessage() identifies each record, over the whole range of ids", () => {
  const seed = 7;
  const random = seededRandom(seed);
  for (let round = 0; round < 200; round++) {
    const bytes = recordBatchMessage.encode(randomBatch(random));
    const view = new RecordView().reset(bytes).addBatch();
    const intake = inboundOf(view);
    const expected: unknown[] = [];
    for (let i = 0; i < view.count; i++) {
      const outcome = 1 + Math.floor(random() * 3) as Outcome;
      const reason = outcome === Outcome.Rejected
        ? Rejection.NoRoom
        : Rejection.None;
      intake.answer(i, outcome, reason);
      expected.push({
        recordId: {
          sourceId: view.ids.sourceIds[i],
          partition: view.ids.partitions[i],
          sequenceNumber: view.ids.sequence(i),
          idempotencyKey: new Uint8Array(0),
        },
        status: outcome,
        errorMessage: rejectionMessage(reason),
      });
    }
    const { ack } = codec.decode(ackMessage(intake));
    assertEquals(ack?.batchId, view.batchId, `SEED ${seed}`);
    assertEquals(ack?.recordAcks as unknown[], expected, `SEED ${seed}`);
  }
});

Deno.test("ackMessage() has sequence numbers of every length", () => {
  const sequences = Array.from({ length: 64 }, (_, bit) => 2n ** BigInt(bit))
    .flatMap((power) => [power - 1n, power]);
  const bytes = recordBatchMessage.encode({
    records: sequences.map((sequenceNumber) => ({ id: { sequenceNumber } })),
  });
  const view = new RecordView().reset(bytes).addBatch();
  const intake = inboundOf(view);
  for (let i = 0; i < view.count; i++) {
    intake.answer(i, Outcome.Accepted, Rejection.None);
  }
  const { ack } = codec.decode(ackMessage(intake));
  assertEquals(
    ack?.recordAcks.map(({ recordId }) => recordId?.sequenceNumber),
    sequences,
  );
});

Deno.test("ackMessage() has source ids of every length", () => {
  const names = [1, 7, 8, 9, 200, 16_319, 16_320, 16_321, 3, 40_000, 5].map((
    length,
  ) => "".padEnd(length, "orders"));
  const intake = inboundOf(
    viewOf(names.map((sourceId) => ({ id: { sourceId } }))),
  );
  names.forEach((_, i) => intake.answer(i, Outcome.Accepted, Rejection.None));
  const { ack } = codec.decode(ackMessage(intake));
  assertEquals(
    ack?.recordAcks.map(({ recordId }) => recordId?.sourceId),
    names,
  );
});

Deno.test("ackMessage() contains only new outcomes", () => {
  const bytes = recordBatchMessage.encode({
    records: [1, 2, 3].map((sequenceNumber) => ({ id: { sequenceNumber } })),
  });
  const view = new RecordView().reset(bytes).addBatch();
  const intake = inboundOf(view);
  intake.answer(2, Outcome.Accepted, Rejection.None);
  const { ack } = codec.decode(ackMessage(intake));
  assertEquals(
    ack?.recordAcks.map(({ recordId }) => recordId?.sequenceNumber),
    [3n],
  );
});

Deno.test("grantMessage() and pressureMessage() contain the credit, its expiry, and whether to pause", () => {
  assertEquals(codec.decode(grantMessage(500, 1_000.4, 64)).credits, {
    credits: 500n,
    expiresAtMs: 1_001n,
    bufferBytes: 64n,
  });
  const pressed = codec.decode(pressureMessage(4, true)).backpressure;
  assertEquals([pressed?.level, pressed?.pause], [4, true]);
  assertEquals(pressed!.resumeAfterMs > 0n, true);
  assertEquals(
    codec.decode(pressureMessage(1, false)).backpressure?.resumeAfterMs,
    0n,
  );
});
