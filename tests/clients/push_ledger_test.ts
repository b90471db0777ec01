import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { PushLedger } from "../../clients/push_ledger.ts";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import { pushBatchBytes } from "../../clients/limits.ts";
import type { MessageInit } from "../../proto/codec.ts";
import type { Record } from "../../proto/messages/common.ts";
import { AckStatus, type RecordAck } from "../../proto/messages/source.ts";
import {
  Rejection,
  rejectionMessage,
} from "../../lib/core/flow/acks/rejection.ts";

function records(...sequences: number[]): MessageInit<Record>[] {
  return sequences.map((sequence) => ({
    id: { sequenceNumber: BigInt(sequence) },
  }));
}

function ack(sequence: number, status = AckStatus.Accepted): RecordAck {
  return {
    recordId: {
      sourceId: "s",
      partition: 0,
      sequenceNumber: BigInt(sequence),
      idempotencyKey: new Uint8Array(0),
    },
    status,
    errorMessage: status === AckStatus.Rejected ? "no" : "",
  };
}

function sequencesOf(batch: { records: readonly MessageInit<Record>[] }) {
  return batch.records.map(({ id }) => Number(id?.sequenceNumber));
}

Deno.test("PushLedger resolves a push when all its records are settled, in any order", async () => {
  const ledger = new PushLedger("s");
  const pushed = ledger.add(records(1, 2, 3));
  const first = ledger.next(2)!;
  const second = ledger.next(2)!;
  assertEquals([sequencesOf(first), sequencesOf(second)], [[1, 2], [3]]);
  assertEquals(ledger.next(2), undefined);
  ledger.ack(second.batchId, [ack(3, AckStatus.Duplicate)]);
  ledger.ack(first.batchId, [ack(2, AckStatus.Rejected)]);
  assertEquals(ledger.isEmpty, false);
  ledger.ack(first.batchId, [ack(1)]);
  assertEquals(
    (await pushed).map(({ status, error }) => [status, error]),
    [
      [AckStatus.Accepted, ""],
      [AckStatus.Rejected, "no"],
      [AckStatus.Duplicate, ""],
    ],
  );
  assertEquals(ledger.isEmpty, true);
});

Deno.test("PushLedger.sendAgain() repeats records without an ack, in the order of the pushes", async () => {
  const ledger = new PushLedger("s");
  const one = ledger.add(records(1, 2));
  const two = ledger.add(records(3));
  const lost = ledger.next(10)!;
  ledger.ack(lost.batchId, [ack(2)]);
  ledger.sendAgain();
  const again = ledger.next(10)!;
  assertEquals(sequencesOf(again), [1, 3]);
  assertThrows(() => ledger.ack(lost.batchId, [ack(1)]), ConveyorError);
  ledger.ack(again.batchId, [ack(1)]);
  ledger.ack(again.batchId, [ack(3)]);
  await Promise.all([one, two]);
});

Deno.test("PushLedger refuses acks for batches and records that it did not send", () => {
  const ledger = new PushLedger("s");
  ledger.add(records(1)).catch(() => {});
  const { batchId } = ledger.next(1)!;
  const bad: [string, RecordAck][] = [
    ["99", ack(1)],
    [batchId, ack(2)],
    [batchId, ack(1, AckStatus.Unspecified)],
  ];
  for (const [id, each] of bad) {
    const error = assertThrows(() => ledger.ack(id, [each]), ConveyorError);
    assertEquals(error.code, Code.DataLoss);
  }
  ledger.fail(new Error("end"));
});

Deno.test("PushLedger.fail() makes every push fail, and an empty push resolves at once", async () => {
  const ledger = new PushLedger("s");
  assertEquals(await ledger.add([]), []);
  const pushed = ledger.add(records(1));
  const refused = assertRejects(() => pushed, Error, "gone");
  ledger.fail(new Error("gone"));
  await refused;
  assertEquals([ledger.isEmpty, ledger.hasUnsent], [true, false]);
});

Deno.test("PushLedger repeats records that were not accepted before later ones", async () => {
  const ledger = new PushLedger("s");
  const pushed = ledger.add(records(1, 2, 3, 4));
  const later = ledger.add(records(5));
  const batch = ledger.next(3)!;
  const again = { ...ack(2), status: "again", errorMessage: "full" } as const;
  assertEquals(ledger.ack(batch.batchId, [ack(1), again, ack(3)]), 1);
  assertEquals(ledger.refusal, "full");
  const second = ledger.next(9)!;
  assertEquals(sequencesOf(second), [2, 4, 5]);
  ledger.wait("the sink is away");
  assertEquals(ledger.refusal, "the sink is away");
  ledger.wait("");
  assertEquals(ledger.ack(second.batchId, [ack(4), ack(2)]), 0);
  assertEquals(ledger.refusal, undefined);
  ledger.ack(second.batchId, [ack(5)]);
  assertEquals(
    [...await pushed, ...await later].map(({ status }) => AckStatus[status]),
    Array(5).fill("Accepted"),
  );
  assertEquals([ledger.isEmpty, ledger.hasUnsent], [true, false]);
});

Deno.test("PushLedger.next() limits a batch by bytes, and sends a larger record alone", () => {
  const ledger = new PushLedger("s");
  const sizes = [0.4, 0.5, 0.2, 1.5, 0.1].map((share) =>
    Math.floor(share * pushBatchBytes)
  );
  void ledger.add(sizes.map((size, at) => ({
    id: { sequenceNumber: BigInt(at) },
    ...at % 2 === 0
      ? { payload: new Uint8Array(size) }
      : { metadata: { text: "x".repeat(size / 3) } },
  }))).catch(() => {});
  const batches: number[][] = [];
  for (let batch; (batch = ledger.next(10));) batches.push(sequencesOf(batch));
  assertEquals(batches, [[0, 1], [2], [3], [4]]);
  ledger.fail(new Error("the test is over"));
});

Deno.test("PushLedger.tooLarge() rejects the largest record that was sent alone, or makes batches smaller", async () => {
  const ledger = new PushLedger("s");
  const record = (sequence: number, bytes: number) => ({
    id: { sequenceNumber: BigInt(sequence) },
    payload: new Uint8Array(bytes),
  });
  const pushed = ledger.add([
    record(1, 2 * pushBatchBytes),
    // It has more characters, but fewer bytes.
    { ...record(2, 0), metadata: { text: "x".repeat(1.5 * pushBatchBytes) } },
    record(3, 10),
    record(4, 10),
  ]);
  const [first] = [ledger.next(9)!, ledger.next(9), ledger.next(9)];
  assertEquals(ledger.tooLarge("too large"), true);
  assertThrows(() => ledger.ack(first.batchId, [ack(1)]), ConveyorError);
  ledger.sendAgain();
  const [second, rest] = [ledger.next(9)!, ledger.next(9)!];
  assertEquals([sequencesOf(second), sequencesOf(rest)], [[2], [3, 4]]);
  ledger.ack(second.batchId, [ack(2)]);
  assertEquals(ledger.tooLarge("too large"), true);
  ledger.sendAgain();
  for (const sequence of [3, 4]) {
    const alone = ledger.next(9)!;
    assertEquals(sequencesOf(alone), [sequence]);
    ledger.ack(alone.batchId, [ack(sequence)]);
  }
  assertEquals(ledger.tooLarge("too large"), false);
  assertEquals(
    (await pushed).map(({ status, error }) => [AckStatus[status], error]),
    [
      ["Rejected", "too large"],
      ["Accepted", ""],
      ["Accepted", ""],
      ["Accepted", ""],
    ],
  );
});

Deno.test("PushLedger.giveUp() sends ranges without records, and repeats them until they are acked", async () => {
  const ledger = new PushLedger("s");
  let isKnown = false;
  const givenUp = ledger.giveUp([
    { sequenceNumber: 3n },
    { sequenceNumber: 1n, partition: 1 },
    { sequenceNumber: 2n },
    { sequenceNumber: 9n },
  ]).then(() => isKnown = true);
  const sent = ledger.next(0)!;
  assertEquals([sent.records, ledger.next(0)], [[], undefined]);
  assertEquals(
    sent.givenUp!.map(({ partition, first, last }) => [partition, first, last]),
    [[0, 2n, 3n], [0, 9n, 9n], [1, 1n, 1n]],
  );
  ledger.sendAgain();
  assertEquals([isKnown, ledger.isEmpty], [false, false]);
  ledger.ack(ledger.next(0)!.batchId, []);
  await givenUp;
  assertEquals(ledger.isEmpty, true);
});

Deno.test("PushLedger reports that all refused records are settled, and repeats that on a new stream", () => {
  const ledger = new PushLedger("s");
  const push = (status: AckStatus): void => {
    void ledger.add(records(3, 5));
    const { batchId } = ledger.next(10)!;
    ledger.ack(batchId, [ack(3, status), ack(5, status)]);
  };
  push(AckStatus.Rejected);
  assertEquals(ledger.next(10), undefined);
  push(AckStatus.Accepted);
  assertEquals(ledger.isEmpty, true);
  const settled = [{ sourceId: "s", partition: 0, first: 3n, last: 5n }];
  for (let stream = 0; stream < 2; stream++) {
    const said = ledger.next(10)!;
    assertEquals([said.records, said.givenUp], [[], settled]);
    assertEquals(ledger.next(10), undefined);
    ledger.sendAgain();
  }
});

Deno.test("PushLedger sends two records with one number in separate batches, so that each gets its own ack", async () => {
  const ledger = new PushLedger("s");
  const pushed = ledger.add(records(1, 2, 2));
  const first = ledger.next(9)!, second = ledger.next(9)!;
  ledger.ack(second.batchId, [ack(2, AckStatus.Rejected)]);
  ledger.ack(first.batchId, [ack(1), ack(2)]);
  assertEquals((await pushed).map(({ error }) => error), ["", "", "no"]);
});

Deno.test("pushes go alone after their shared batch was too large", () => {
  const ledger = new PushLedger("s");
  for (const sequenceNumber of [1n, 2n]) {
    ledger.add([{ id: { sequenceNumber } }]);
  }
  const { batchId, records } = ledger.next(10)!;
  const acks = records.map(({ id }) => ({
    recordId: id,
    status: AckStatus.Rejected,
    errorMessage: rejectionMessage(Rejection.TooLarge),
  }));
  assertEquals(ledger.ack(batchId, acks), 2);
  for (const record of records) {
    assertEquals(ledger.next(10)?.records, [record]);
  }
});
