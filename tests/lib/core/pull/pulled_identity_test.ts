import { assert, assertEquals } from "@std/assert";
import { PulledIdentity } from "../../../../lib/core/pull/pulled_identity.ts";
import { RecordRewriter } from "../../../../lib/core/records/record_rewriter.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { viewOf } from "../../../fixtures/flow/record_buffers.ts";
import { recordBatchMessage } from "../../../fixtures/wire/record_messages.ts";

const startMs = 1_790_000_000_123;

/** The records with these numbers, as consumers see them. */
function renamed(identity: PulledIdentity, numbers: readonly number[]) {
  const view = viewOf(numbers.map(() => ({
    id: {
      sourceId: "shop",
      partition: 7,
      sequenceNumber: 5n,
      idempotencyKey: new Uint8Array([1, 2]),
    },
    payload: new Uint8Array([9]),
  })));
  const rewriter = new RecordRewriter();
  numbers.forEach((number, i) =>
    rewriter.addWithIdentity(view, i, identity.fields(number))
  );
  return rewriter.batch();
}

Deno.test("PulledIdentity.fields() has increasing sequence numbers, and keeps the rest of the record", () => {
  const identity = new PulledIdentity("line/out", 2, startMs);
  const numbers = [0, 1, 127, 2 ** 28, 2 ** 32 - 1, 2 ** 32, 2 ** 45 + 1];
  const { records } = recordBatchMessage.decode(renamed(identity, numbers)) as {
    records: { id: Record<string, unknown>; payload: Uint8Array }[];
  };
  const base = BigInt(startMs) << 20n;
  assertEquals(
    records.map(({ id }) => BigInt(`${id["sequenceNumber"]}`)),
    numbers.map((number) => base + BigInt(number)),
  );
  for (const { id, payload } of records) {
    assertEquals([id["sourceId"], id["partition"]], ["line/out", 2]);
    assertEquals([...id["idempotencyKey"] as Uint8Array], [1, 2]);
    assertEquals([...payload], [9]);
  }
});

Deno.test("PulledIdentity.fields() also replaces a partition by partition 0", () => {
  const identity = new PulledIdentity("line/out", 0, startMs);
  const view = new RecordView().reset(renamed(identity, [3])).addBatch();
  assertEquals(view.ids.partitions[0], 0);
});

Deno.test("PulledIdentity.numberOf() returns undefined for other records", () => {
  const identity = new PulledIdentity("line/out", 2, startMs);
  const numbers = [0, 5, 2 ** 33 + 1];
  const { ids } = new RecordView().reset(renamed(identity, numbers)).addBatch();
  assertEquals(numbers.map((_, i) => identity.numberOf(ids, i)), numbers);
  for (
    const other of [
      new PulledIdentity("line/other", 2, startMs),
      new PulledIdentity("line/out", 3, startMs),
      new PulledIdentity("line/out", 2, startMs + 1),
    ]
  ) assertEquals(other.numberOf(ids, 0), undefined);
});

Deno.test("PulledIdentity starts after the numbers of earlier runs", () => {
  const before = new PulledIdentity("line/out", 0, startMs);
  const after = new PulledIdentity("line/out", 0, startMs + 1_000);
  const last = 999 * 2 ** 20;
  const { ids } = new RecordView().reset(renamed(after, [0])).addBatch();
  assert(before.numberOf(ids, 0)! > last);
});
