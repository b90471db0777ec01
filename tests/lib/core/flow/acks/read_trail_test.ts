import { assertEquals } from "@std/assert";
import {
  type InboundBatch,
  Outcome,
} from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import { ReadTrail } from "../../../../../lib/core/flow/acks/read_trail.ts";
import { Receipts } from "../../../../../lib/core/flow/acks/receipts.ts";

/** A batch of one record, whose payload is `n`. */
function batchOf(n: number, outcome: Outcome, sinks?: string[]): InboundBatch {
  const bytes = Uint8Array.of(0x22, 1, n);
  return {
    count: 1,
    outcomes: Uint8Array.of(outcome),
    rewound: sinks && { id: 1, sinks },
    view: { serialized: () => ({ bytes, starts: [0], ends: [bytes.length] }) },
  } as unknown as InboundBatch;
}

/** What a second read skips of these records. */
function skipped(first: InboundBatch[], second: InboundBatch[]): unknown[] {
  const before = new ReadTrail(), after = new ReadTrail();
  for (const batch of first) before.taken(batch, new Receipts(), []);
  after.inherit(before.passed());
  for (const batch of second) after.taken(batch, new Receipts(), []);
  return second.map(({ passages }) => passages?.[0]);
}

const again = () => [
  batchOf(1, Outcome.Accepted, ["mail"]),
  batchOf(2, Outcome.Accepted, ["mail"]),
];

Deno.test("a record that waits for one sink is not settled by its rewind for another", () => {
  const second = [batchOf(1, Outcome.Open, ["mail"]), batchOf(2, Outcome.Open)];
  assertEquals(
    skipped([batchOf(2, Outcome.Open), ...again()], second),
    [undefined, undefined],
  );
});

Deno.test("a read that begins within a rewind skips what is settled", () => {
  assertEquals(skipped(again(), again()), ["settled", "settled"]);
});
