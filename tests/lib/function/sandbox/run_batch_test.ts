import { assertEquals } from "@std/assert";
import { TransformClient } from "@conveyor/grpc";
import { type RecordFunction, serveTransform } from "@conveyor/grpc/connector";
import { seededRandom } from "../../../../lib/base/random.ts";
import { ResponseWriter } from "../../../../lib/function/sandbox/response_writer.ts";
import {
  type LoadedFunction,
  runBatch,
} from "../../../../lib/function/sandbox/run_batch.ts";
import { unknownFields } from "../../../../proto/codec.ts";
import { processBatch } from "../../../fixtures/function_calls.ts";
import { randomId, randomRecord } from "../../../fixtures/random_records.ts";

Deno.test("runBatch() gives the same results as serveTransform() for random records", async () => {
  const random = seededRandom(1);
  const records = Array.from({ length: 400 }, (_, at) => ({
    ...randomRecord(random),
    id: { ...randomId(random), sourceId: `é${at}` },
    ...at % 7 === 0 && { [unknownFields]: [Uint8Array.of(0xf8, 1, 5)] },
    ...at % 11 === 0 && { metadata: { ["__proto__"]: "x" } },
  }));
  const transform: RecordFunction = (record) => {
    const { length } = record.bytes;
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
  const response = await runBatch(
    transform as LoadedFunction,
    processBatch.request.encode({ inputBatch: { records } }),
    new ResponseWriter(2 ** 20),
    () => true,
  );
  assertEquals(
    processBatch.response.decode(response).results,
    (await client.processBatch({ records })).results,
  );
});
