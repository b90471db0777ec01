import { assertEquals } from "@std/assert";
import { TransformClient } from "@conveyor/grpc";
import { type RecordFunction, serveTransform } from "@conveyor/grpc/connector";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { BatchView } from "../../../../lib/core/records/batch_view.ts";
import { readAnswer } from "../../../../lib/core/records/function_answer.ts";
import {
  changeEntry,
  noticePayload,
} from "../../../../lib/core/records/table_change.ts";
import { codecOf, unknownFields } from "../../../../proto/codec.ts";
import type { RecordBatch } from "../../../../proto/messages/common.ts";
import { schema } from "../../../../proto/schema.ts";
import {
  hosted,
  noLimits,
  processBatch,
} from "../../../fixtures/drivers/function_calls.ts";
import {
  randomId,
  randomRecord,
} from "../../../fixtures/wire/random_records.ts";

Deno.test("a hosted function gives the same results as serveTransform() for random records", async () => {
  const random = seededRandom(1);
  const records = Array.from({ length: 400 }, (_, at) => ({
    ...randomRecord(random),
    id: { ...randomId(random), sourceId: `é${at}` },
    ...at % 7 === 0 && { [unknownFields]: [Uint8Array.of(0xf8, 1, 5)] },
    ...at % 11 === 0 && { metadata: { ["__proto__"]: "x" } },
  }));
  const transform: RecordFunction = (record) => {
    const { length } = record.bytes;
    const changes = Number(record.id!.sourceId.slice(1));
    if (changes & 1) record.metadata.added = "yes";
    if (changes & 2) delete record.metadata[Object.keys(record.metadata)[0]!];
    if (changes & 4 && record.eventTime) record.eventTime.nanos = 7;
    if (changes & 8) record.id = { ...record.id!, partition: 9 };
    if (changes & 16) record.key.fill(1);
    if (changes & 32) record.recordType = "changed";
    if (changes & 64) record.ingestionTime = { seconds: -5n, nanos: 0 };
    return [
      record,
      null,
      { ...record, text: "ü".repeat(length * 200), key: "k" },
      [
        { ...record, id: undefined, json: [2n ** 64n, record.metadata] },
        record,
      ],
    ][length % 4]!;
  };
  await using server = await serveTransform(transform, {
    address: "127.0.0.1:0",
    signals: false,
  });
  await using client = await TransformClient.connect(
    `http://${server.address}`,
    "t",
  );
  await using stage = hosted(`export default ${transform}`);
  const codec = codecOf<RecordBatch>(
    schema.lookupType("conveyor.common.RecordBatch"),
  );
  while (records.length > 0) {
    const request = processBatch.request.encode({ inputBatch: { records } });
    const { outputs, outcomes } = readAnswer(
      await stage.call(request, noLimits),
      records.length,
    );
    const { results } = await client.processBatch({
      records: records.splice(0, outcomes.length),
    });
    const expected = results.map(({ outputRecords }) => outputRecords);
    assertEquals(outcomes, expected.map(({ length }) => length));
    assertEquals(codec.decode(outputs).records, expected.flat());
  }
});

Deno.test("a hosted function does not see notices, and its outputs keep what a mirror needs", async () => {
  const kept = { [changeEntry.position]: "1", [changeEntry.table]: "{}" };
  const marked = { ...kept, [changeEntry.notice]: '{"kind":"copy"}' };
  const records = [
    [marked, noticePayload('public."a"')],
    [{ ...kept, other: "x" }, '{"secret":1}'],
    [marked, '{"secret":2}'],
  ].map(([metadata, text]) => ({
    id: { sourceId: "s" },
    metadata: metadata as Record<string, string>,
    payload: new TextEncoder().encode(text as string),
  }));
  await using stage = hosted("export default () => ({ json: 0 })");
  const request = processBatch.request.encode({ inputBatch: { records } });
  const { outputs } = readAnswer(await stage.call(request, noLimits), 3);
  const batch = new BatchView(outputs);
  assertEquals(
    [0, 1, 2].map((
      i,
    ) => [batch.metadata(i), new TextDecoder().decode(batch.payload(i))]),
    [[marked, noticePayload('public."a"')], [kept, "0"], [marked, "0"]],
  );
});
