/** The library encodes the batches here, also batches that a test cannot get from a broker. */
import { Buffer } from "node:buffer";
import { createRecordsBatch, type MessageRecord } from "@platformatic/kafka";
import { assert, assertEquals, assertThrows } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { msOf } from "../../../../lib/base/wire_time.ts";
import { kafkaSource } from "../../../../lib/connectors/kafka/definition.ts";
import type { AbortedTransaction } from "../../../../lib/connectors/kafka/fetch_request.ts";
import { FetchedRecords } from "../../../../lib/connectors/kafka/fetched_records.ts";
import {
  attribute,
  batchAt,
} from "../../../../lib/connectors/kafka/message_format.ts";
import { positionAfter } from "../../../../lib/connectors/kafka/position.ts";
import type { CursorRecord } from "../../../../lib/sdk/cursors/cursor_record.ts";
import { viewOf } from "../../../../lib/core/records/byte_writer.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { recordsOf } from "../../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../../fixtures/drivers/direct_stage.ts";

function stored(
  offset: number,
  messages: readonly Partial<MessageRecord>[],
  options: Parameters<typeof createRecordsBatch>[1] = {},
): Buffer {
  const { buffer } = createRecordsBatch(
    messages.map((each) => ({ topic: "t", value: Buffer.from("v"), ...each })),
    options,
  );
  buffer.writeBigInt64BE(BigInt(offset));
  return buffer;
}

function loaded(
  batches: readonly Buffer[],
  offset = 0,
  aborted: readonly AbortedTransaction[] = [],
): FetchedRecords {
  const given = { brokers: ["127.0.0.1:1"], topic: "t", tombstones: "skip" };
  const records = new FetchedRecords(
    optionsOf(kafkaSource, given),
    stageOf(),
    3,
    "o",
  );
  const bytes = Buffer.concat(batches), { length } = bytes;
  const next = positionAfter(viewOf(batches.at(-1)!), 0);
  records.load(
    { kind: "messages", bytes, length, next, endOffset: 0, aborted },
    { epoch: -1, offset },
  );
  return records;
}

function eventsOf(...given: Parameters<typeof loaded>): CursorRecord[][] {
  const records = loaded(...given);
  const events = [];
  while (records.hasNext) events.push(recordsOf(records.next()));
  assertEquals(records.openBytes, 0);
  return events;
}

Deno.test("FetchedRecords gives each record the cursor and key of its offset and epoch", () => {
  const records = eventsOf([
    stored(5e9, [{}, {}], { partitionLeaderEpoch: 1 }),
    stored(6e9, [{}, { value: null! }], { partitionLeaderEpoch: 2 }),
  ], 5e9 + 1).flat();
  assertEquals(
    records.map(({ cursor, id }) => [cursor, textOf(id?.idempotencyKey)]),
    [
      ["o@1:5000000002", "test/stage/3/o@1:5000000002"],
      ["o@2:6000000001", "test/stage/3/o@2:6000000001"],
      ["o@2:6000000002", ""],
    ],
  );
});

Deno.test("FetchedRecords splits a large batch by records and by bytes", () => {
  const events = eventsOf([
    stored(0, Array(2_001).fill({})),
    stored(2_001, Array(3).fill({ value: Buffer.alloc(600_000) }), {
      compression: "zstd",
    }),
  ]);
  assertEquals(events.map(({ length }) => length), [2_000, 1, 2, 1]);
  events.flat().forEach(({ metadata, eventTime }, offset) => {
    assertEquals(metadata!["kafka.offset"], `${offset}`);
    assert(eventTime!.seconds! > 0);
  });
});

Deno.test("FetchedRecords keeps valid times between invalid ones, and prefers the broker's time", () => {
  const timesOf = (batch: Buffer) =>
    eventsOf([batch]).flat().map(({ eventTime }) => msOf(eventTime as never));
  // The library encodes a distance above 2^31 ms wrongly, so these messages are written here.
  const at = (...times: bigint[]) => {
    const head = stored(0, times.map((timestamp) => ({ timestamp })));
    const messages = times.map((time, n) => {
      const distance = time - times[0]!;
      const varint = new WireWriter().uint64(distance << 1n ^ distance >> 63n)
        .finish();
      return Buffer.of(2 * (varint.length + 5), 0, ...varint, 2 * n, 0, 0, 0);
    });
    const batch = Buffer.concat([
      head.subarray(0, batchAt.messages),
      ...messages,
    ]);
    batch.writeInt32BE(batch.length - batchAt.leaderEpoch, batchAt.length);
    return batch;
  };
  assertEquals(timesOf(at(17n * 10n ** 17n + 1n, 1_001n, -1n)), [
    undefined,
    1_001,
    undefined,
  ]);
  const batch = at(1_700_000_000_001n, 0n);
  assertEquals(timesOf(batch), [1_700_000_000_001, 0]);
  batch.writeInt16BE(8, batchAt.attributes);
  assertEquals(timesOf(batch), [1_700_000_000_001, 1_700_000_000_001]);
});

Deno.test("FetchedRecords makes valid metadata of any header", () => {
  const long = "é".repeat(9_000);
  const headers = new Map([
    [Buffer.from("twice"), Buffer.from("1")],
    [Buffer.from("twice"), Buffer.from("2")],
    [Buffer.from("kafka.offset"), Buffer.from("9")],
    [Buffer.from("null"), null!],
    [Buffer.of(255), Buffer.of(255)],
    [Buffer.from(long), Buffer.from(long)],
  ]);
  assertEquals(eventsOf([stored(0, [{ headers }])])[0]![0]!.metadata, {
    "kafka.topic": "t",
    "kafka.partition": "3",
    "kafka.offset": "0",
    "kafka.header.kafka.offset": "9",
    twice: "2",
    null: "",
    "kafka.base64.\ufffd": "/w==",
    [long]: long,
    "kafka.all_headers": JSON.stringify([
      ["twice", "1"],
      ["twice", "2"],
      ["kafka.header.kafka.offset", "9"],
      ["null", null],
      ["kafka.base64.\ufffd", "/w=="],
      [long, long],
    ]),
  });
});

Deno.test("FetchedRecords names a damaged batch, and never reads beyond it", () => {
  const short = stored(7, [{}]);
  short.writeInt32BE(2, batchAt.count);
  assertThrows(() => eventsOf([short]), Error, "at offset 7 is damaged");
  const random = seededRandom(1);
  const next = stored(2, [{ value: Buffer.from("next") }]);
  for (let n = 0; n < 300; n++) {
    const batch = stored(0, [{ timestamp: 1n }, { timestamp: 2n }]);
    const messages = batch.subarray(batchAt.messages);
    messages[random() * messages.length | 0] = random() * 256;
    try {
      assertEquals(
        textOf(eventsOf([batch, next]).flat().at(-1)!.payload),
        "next",
      );
    } catch (error) {
      assert(String(error).includes("is damaged"), `${n}: ${error}`);
    }
  }
});

Deno.test("FetchedRecords names a compressed batch that is cut off", () => {
  for (const compression of ["gzip", "snappy", "lz4", "zstd"] as const) {
    const cut = stored(7, [{}, {}, {}], { compression }).subarray(0, -6);
    cut.writeInt32BE(cut.length - batchAt.leaderEpoch, batchAt.length);
    assertThrows(() => eventsOf([cut]), Error, "the batch at offset 7");
  }
});

Deno.test("FetchedRecords leaves out an aborted transaction, and no other", () => {
  const log = [
    [7n, "aborted"],
    [8n, "other"],
    [7n, "marker"],
    [7n, "next"],
  ] as const;
  const batches = log.map(([producer, text], offset) => {
    const batch = stored(offset, [{ value: Buffer.from(text) }]);
    const control = text === "marker" ? attribute.control : 0;
    batch.writeInt16BE(attribute.transactional | control, batchAt.attributes);
    batch.writeBigInt64BE(producer, batchAt.producerId);
    return batch;
  });
  const events = eventsOf(batches, 0, [{ producerId: 7n, firstOffset: 0 }]);
  assertEquals(events.flat().map(({ payload }) => textOf(payload)), [
    "other",
    "next",
  ]);
});

Deno.test("FetchedRecords notices a repeated name among many headers", () => {
  const names = Array.from({ length: 40 }, (_, n) => `h${n}`);
  for (const repeated of [undefined, "h3", "h30"]) {
    const headers = new Map(
      [...names, repeated ?? "last"].map((
        name,
      ) => [Buffer.from(name), Buffer.from("v")]),
    );
    const records = loaded([stored(0, [{ headers }, { headers }])]);
    assertEquals(
      recordsOf(records.next()).map(({ metadata }) =>
        JSON.parse(metadata["kafka.all_headers"] ?? "[]").length
      ),
      repeated ? [41, 41] : [0, 0],
    );
  }
});
