/** A buffer drops only the repeat of a write, and a record that a later write has overtaken. */
import { assertEquals } from "@std/assert";
import { pack } from "../../../../../lib/connectors/shared/buffer/messages.ts";
import { Unpacker } from "../../../../../lib/connectors/shared/buffer/unpacker.ts";
import { BatchBuilder } from "../../../../../lib/core/records/batch_builder.ts";
import { withWriteMark } from "../../../../../lib/core/records/batch_marks.ts";
import { BatchView } from "../../../../../lib/core/records/batch_view.ts";
import { batchCodec } from "../../../../fixtures/drivers/batches.ts";

const bytesOf = (text: string) => new TextEncoder().encode(text);
const markOf = (n: number) => 2 ** 50 + n;

function order(number: number, state = "open", key = "order-7") {
  return {
    id: { sequenceNumber: BigInt(number), idempotencyKey: bytesOf(key) },
    recordType: "created",
    key: bytesOf("7"),
    payload: bytesOf(state),
    metadata: { path: "/", query: "tenant=a", traceparent: "1" },
  };
}

/** The function stores the next message of a partition, and returns the indexes of the records that pass. */
function partition() {
  const unpacker = new Unpacker({ partitions: 1 } as never);
  let sequence = 0;
  return (mark: number, records: object[], after?: number) => {
    const batchId = withWriteMark("1", mark);
    const batch = new BatchView(batchCodec.encode({ batchId, records }));
    const [message] = pack(batch, [...records.keys()], Infinity, after);
    const { bytes } = message!;
    return unpacker.addNew(new BatchBuilder(), bytes, 0, 0, ++sequence);
  };
}

Deno.test("only the repeat of a write is dropped, also if its records share a key", () => {
  const store = partition();
  const states = [order(1), order(2, "closed"), order(3)];
  const other = order(4, "open", "order-8");
  assertEquals(store(markOf(0), states), [0, 1, 2]);
  assertEquals(store(markOf(0), [...states, other]), [3]);
  assertEquals(store(markOf(2), states), [0, 1, 2]);
  assertEquals(store(markOf(0), states), []);
});

Deno.test("no record is dropped without the mark of one write", () => {
  for (const mark of [0, 41]) {
    const store = partition();
    assertEquals(
      [store(mark, [order(1)]), store(mark, [order(1)])],
      [[0], [0]],
    );
  }
});

/** True if a write passes that lands behind a later one. */
function passesLate(change: object): boolean {
  const store = partition();
  store(markOf(2), [order(9), order(10, "paid")], 0);
  return store(markOf(0), [{ ...order(1), ...change }], 0).length > 0;
}

Deno.test("a late record is dropped, also with another trace and order of its metadata", () => {
  const metadata = { traceparent: "2", query: "tenant=a", path: "/" };
  assertEquals([passesLate({}), passesLate({ metadata })], [false, false]);
});

Deno.test("a late record with a known idempotency key and other content is kept", () => {
  const { metadata } = order(1);
  const changes = [
    { payload: bytesOf("closed") },
    { recordType: "paid" },
    { key: bytesOf("8") },
    { key: bytesOf("open"), payload: bytesOf("7") },
    { eventTime: { seconds: 1n } },
    { metadata: { ...metadata, query: "tenant=b" } },
    { metadata: { ...metadata, tenant: "b" } },
  ];
  assertEquals(changes.filter((change) => !passesLate(change)), []);
});

Deno.test("a resend after the ack is kept, also from a router whose clock is behind", () => {
  const store = partition();
  store(markOf(9), [order(1)], 0);
  assertEquals(store(markOf(0), [order(2)], 1), [0]);
});

Deno.test("a write keeps its order if an earlier one lands just before it", () => {
  const store = partition();
  store(markOf(0), [order(2, "paid")], 0);
  assertEquals(store(markOf(2), [order(8), order(9, "paid")], 0), [0, 1]);
  assertEquals(store(markOf(1), [order(5, "paid")], 1), []);
});

/** The records that a reader gets from one message, from index `from` on. */
function read(unpacker: Unpacker, records: object[], from = 0) {
  const batchId = withWriteMark("1", markOf(0)), batch = new BatchBuilder();
  const view = new BatchView(batchCodec.encode({ batchId, records }));
  const [message] = pack(view, [...records.keys()], Infinity);
  unpacker.addNew(batch, message!.bytes, from, 0);
  const first = { sourceId: "buffer", partition: 0, sequenceNumber: 1n };
  return batchCodec.decode(batch.serialize(first)).records;
}

Deno.test("a reader gets the content of each new record, and nothing of a dropped one", () => {
  const unpacker = new Unpacker({ partitions: 1 } as never);
  const settled = { ...order(1), metadata: { settled: "yes" } };
  const eventTime = { seconds: 5n, nanos: 0 };
  const paid = { ...order(2, "paid"), eventTime, cells: "c" };
  const [record, ...rest] = read(unpacker, [settled, paid], 1);
  const { id, ...content } = paid;
  assertEquals(record, { ...record!, ...content });
  assertEquals(
    [record!.id!.idempotencyKey, record!.id!.sourceId, rest],
    [id.idempotencyKey, "buffer", []],
  );
  assertEquals(read(unpacker, [settled, paid]), []);
});

Deno.test("with id_metadata, a reader gets the first id of each record", () => {
  const unpacker = new Unpacker({ partitions: 1, id_metadata: true } as never);
  const id = { sourceId: "shop", partition: 3, sequenceNumber: 9n };
  assertEquals(read(unpacker, [{ id }])[0]!.metadata, {
    "conveyor.source_id": "shop",
    "conveyor.partition": "3",
    "conveyor.sequence": "9",
  });
});

Deno.test("a record is not late behind an equal one of its own write", () => {
  const store = partition();
  assertEquals(store(markOf(0), [order(1), order(2)], 0), [0, 1]);
});

Deno.test("a write without a stamp is never late, and makes no other write late", () => {
  const store = partition();
  store(markOf(4), [order(1)]);
  const empty = { id: order(4).id };
  assertEquals(store(markOf(0), [order(2), empty], 0), [0, 1]);
  assertEquals(store(markOf(2), [order(3)]), [0]);
});
