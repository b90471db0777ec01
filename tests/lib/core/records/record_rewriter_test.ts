import { assertEquals } from "@std/assert";
import { ByteWriter } from "../../../../lib/core/records/byte_writer.ts";
import { RecordRewriter } from "../../../../lib/core/records/record_rewriter.ts";
import { setIngestionTime } from "../../../../proto/ingestion_time.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { recordsOf, viewOf } from "../../../fixtures/flow/record_buffers.ts";
import {
  recordBatchMessage,
  recordMessage,
} from "../../../fixtures/wire/record_messages.ts";

Deno.test("RecordRewriter adds fields after those of a record, and does not change the record", () => {
  const view = viewOf(recordsOf(...Array.from({ length: 300 }, (_, i) => i)));
  const rewriter = new RecordRewriter();
  const more = recordMessage.encode({
    metadata: { city: "Łódź", long: "x".repeat(200) },
  });
  for (let i = 0; i < view.count; i += 2) rewriter.add(view, i, more);
  const seen = new RecordView().reset(rewriter.batch()).addBatch();
  assertEquals(seen.count, 150);
  for (let i = 0; i < seen.count; i++) {
    assertEquals(seen.ids.sequence(i), BigInt(2 * i));
    assertEquals(seen.metadataValue(i, "city"), "Łódź");
    assertEquals(
      [seen.starts[i], seen.ends[i]],
      [rewriter.starts[i], rewriter.ends[i]],
    );
  }
});

Deno.test("RecordRewriter lets the last entry of metadata win, and keeps earlier output", () => {
  const view = viewOf([{ metadata: { a: "old", b: "kept" } }]);
  const rewriter = new RecordRewriter();
  rewriter.add(view, 0, recordMessage.encode({ metadata: { a: "new" } }));
  const bytes = rewriter.batch();
  rewriter.reset();
  rewriter.add(view, 0, new Uint8Array(0));
  const seen = new RecordView().reset(bytes).addBatch();
  assertEquals(seen.metadataValue(0, "a"), "new");
  assertEquals(seen.metadataValue(0, "b"), "kept");
  assertEquals(rewriter.count, 1);
});

Deno.test("RecordRewriter writes one id, also for a record that had none or two", () => {
  const id = { sourceId: "shop", partition: 3, sequenceNumber: 9 };
  const idempotencyKey = new Uint8Array(200).fill(7);
  const payload = Uint8Array.of(1);
  const parts = [
    { payload },
    { id },
    { id: { idempotencyKey: Uint8Array.of(2) } },
  ];
  const twice = Uint8Array.from(
    parts.flatMap((part) => [...recordMessage.encode(part)]),
  );
  const view = new RecordView().reset(twice).addRecord();
  const rewriter = new RecordRewriter();
  const key = new ByteWriter().raw(idempotencyKey);
  rewriter.addWithKey(view, 0, key);
  rewriter.addWithIdentity(view, 0, Uint8Array.of(0x0a, 1, 0x78));
  rewriter.addWithKey(viewOf([{ payload }]), 0, key);
  assertEquals(
    rewriter.batch(),
    recordBatchMessage.encode({
      records: [
        { id: { ...id, idempotencyKey }, payload },
        { id: { sourceId: "x", idempotencyKey: Uint8Array.of(2) }, payload },
        { id: { idempotencyKey }, payload },
      ],
    }),
  );
});

Deno.test("RecordRewriter adds a key to a bare id as to any other", () => {
  const key = new ByteWriter().text("k".repeat(30));
  const records = Array.from({ length: 120 }, (_, length) => ({
    id: { sourceId: "s".repeat(length), sequenceNumber: length },
    payload: new Uint8Array(7 * length).fill(length),
  }));
  const view = viewOf(records);
  setIngestionTime(view, 1_234);
  assertEquals(view.hasBareIds, true);
  const bare = new RecordRewriter(), any = new RecordRewriter();
  for (const i of records.keys()) {
    bare.addBareWithKey(view, i, key);
    any.addWithKey(view, i, key);
  }
  assertEquals([bare.batch(), bare.ends], [any.batch(), any.ends]);
});

Deno.test("RecordView.hasBareIds is false if any id has a key, or is long, late, missing or repeated", () => {
  const id = { sourceId: "shop", sequenceNumber: 9 };
  const payload = new Uint8Array(40);
  const hasBareIds = (records: readonly object[][]): boolean => {
    const batch = new WireWriter();
    for (const parts of records) {
      batch.uint32(0x12).fork();
      for (const part of parts) batch.raw(recordMessage.encode(part));
      batch.ldelim();
    }
    return new RecordView().reset(batch.finish()).addBatch().hasBareIds;
  };
  const bare = Array<object[]>(3).fill([{ id, payload }]);
  assertEquals(hasBareIds(bare), true);
  const others = [
    [{ id: { ...id, idempotencyKey: Uint8Array.of(1) }, payload }],
    [{ id: { ...id, sourceId: "s".repeat(130) } }],
    [{ payload }, { id }],
    [{ payload }],
    [{ id, payload }, { id }],
  ];
  for (const other of others) {
    for (const at of bare.keys()) {
      assertEquals(hasBareIds(bare.with(at, other)), false);
    }
  }
});
