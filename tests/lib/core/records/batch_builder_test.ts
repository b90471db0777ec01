import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import {
  BatchBuilder,
  NumberedFields,
} from "../../../../lib/core/records/batch_builder.ts";
import {
  batchCodec,
  randomRecords,
} from "../../../fixtures/drivers/batches.ts";

Deno.test("BatchBuilder serializes any part of its records with consecutive numbers", () => {
  const random = seededRandom(1);
  // The numbers cross the borders at which a varint grows, and at which its high part changes.
  for (const start of [0n, 120n, 2n ** 28n - 5n, 2n ** 62n - 5n]) {
    const records = randomRecords(50, random);
    const batch = new BatchBuilder();
    for (const record of records) batch.add(record);
    const first = { sourceId: "ключ", partition: 300, sequenceNumber: start };
    const bytes = batch.serialize(first, 10, 40);
    assert(bytes.length <= batch.serializedMax("ключ", 10, 40));
    assertEquals(
      batchCodec.decode(bytes).records,
      records.slice(10, 40).map(({ ingestionTime: _, ...record }, i) => ({
        ...record,
        id: {
          ...first,
          sequenceNumber: start + BigInt(i),
          idempotencyKey: record.id?.idempotencyKey ?? new Uint8Array(0),
        },
      })),
    );
    // The next round gets this memory.
    batch.release();
  }
});

Deno.test("BatchBuilder writes numbers of any length as metadata, and times before 1970", () => {
  const batch = new BatchBuilder();
  const fields = new NumberedFields({ metadata: { file: "a" } }, "line");
  const lines = [0, 9, 10, 99, 2 ** 40, 7];
  for (const line of lines) {
    fields.write(batch.fields, line);
    batch.eventTime(-5, 7);
    batch.end();
  }
  const first = { sourceId: "a", partition: 0, sequenceNumber: 1n };
  assertEquals(
    batchCodec.decode(batch.serialize(first)).records
      .map(({ metadata, eventTime }) => [metadata, eventTime]),
    lines.map((
      line,
    ) => [{ file: "a", line: `${line}` }, { seconds: -5n, nanos: 7 }]),
  );
});
