/** A buffer drops only the records that repeat the content of an earlier one. */
import { assertEquals } from "@std/assert";
import { Unpacker } from "../../../../../lib/connectors/shared/buffer/unpacker.ts";
import { BatchBuilder } from "../../../../../lib/core/records/batch_builder.ts";
import { batchCodec } from "../../../../fixtures/drivers/batches.ts";

const bytesOf = (text: string) => new TextEncoder().encode(text);
const first = {
  id: { idempotencyKey: bytesOf("order-7") },
  recordType: "created",
  key: bytesOf("7"),
  payload: bytesOf("{}"),
  metadata: { path: "/", query: "tenant=a", traceparent: "1" },
};

function isKept(change: object): boolean {
  const unpacker = new Unpacker({ partitions: 1 } as never);
  const message = batchCodec.encode({
    records: [first, { ...first, ...change }],
  });
  return unpacker.addNew(new BatchBuilder(), message, 0, 0).includes(1);
}

Deno.test("a record with a known idempotency key and other content is kept", () => {
  const changes = [
    { payload: bytesOf("[]") },
    { recordType: "paid" },
    { key: bytesOf("8") },
    { metadata: { ...first.metadata, query: "tenant=b" } },
    { metadata: { ...first.metadata, tenant: "b" } },
  ];
  assertEquals(changes.filter((change) => !isKept(change)), []);
});

Deno.test("a retry is dropped, also with another trace and order of its metadata", () => {
  const metadata = { traceparent: "2", query: "tenant=a", path: "/" };
  assertEquals([isKept({}), isKept({ metadata })], [false, false]);
});

Deno.test("of records with the mark of a write, only the repeat of that write is dropped", () => {
  const unpacker = new Unpacker({ partitions: 1 } as never);
  const keptOf = (mark: number, ...records: object[]) => {
    const message = batchCodec.encode({
      batchId: `${2 ** 32 + mark}`,
      records,
    });
    return unpacker.addNew(new BatchBuilder(), message, 0, 0);
  };
  const other = { ...first, id: { idempotencyKey: bytesOf("order-8") } };
  assertEquals(keptOf(0, first), [0]);
  assertEquals(keptOf(0, first, other), [1]);
  assertEquals(keptOf(2, first, other), [0, 1]);
  const later = { ...first, eventTime: { seconds: 1n } };
  assertEquals(keptOf(2, later), [0]);
});
