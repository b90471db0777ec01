import { assertEquals, assertThrows } from "@std/assert";
import { payloadValuesMax } from "../../../../../lib/core/limits.ts";
import type { ExpressionRecord } from "../../../../../lib/core/topology/expressions/expression_record.ts";
import { RecordReader } from "../../../../../lib/core/topology/record_reader.ts";
import { viewOf } from "../../../../fixtures/flow/pipelines.ts";
import type { Fields } from "../../../../fixtures/wire/record_messages.ts";

function recordOf(fields: Fields): ExpressionRecord {
  const reader = new RecordReader([]);
  reader.open(viewOf([{}, fields]));
  reader.seek(1);
  return reader.expressionRecord;
}

function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

Deno.test("ExpressionRecord has every field of the record", () => {
  const record = recordOf({
    id: {
      sourceId: "s",
      partition: 4_294_967_295,
      sequenceNumber: 2n ** 64n - 1n,
    },
    recordType: "order",
    key: bytes("k"),
    payload: bytes('{"a":1}'),
    metadata: { region: "eu" },
    eventTime: { seconds: 5, nanos: 6_000_000 },
  });
  assertEquals(record.type, "order");
  assertEquals([...record.key], [107]);
  assertEquals([...record.metadata], [["region", "eu"]]);
  assertEquals(record.event_time?.nanos, 5_006_000_000n);
  assertEquals(record.source_id, "s");
  assertEquals(record.partition.value, 4_294_967_295n);
  assertEquals(record.sequence.value, 2n ** 64n - 1n);
  assertEquals(record.payload, new Map([["a", 1]]));
});

Deno.test("ExpressionRecord has no event time or payload if the record has none", () => {
  const record = recordOf({ payload: bytes("hello") });
  assertEquals(record.event_time, undefined);
  assertEquals(record.payload, undefined);
});

Deno.test("ExpressionRecord bounds the values of a payload, and not its bytes", () => {
  const payloadOf = (text: string) =>
    recordOf({ payload: bytes(text) }).payload;
  const text = '",\\]'.repeat(payloadValuesMax);
  assertEquals(payloadOf(JSON.stringify(text)), text);
  const list = (values: number) => `[[ ],{"a":""}${",10".repeat(values - 4)}]`;
  assertEquals((payloadOf(list(payloadValuesMax)) as unknown[]).at(-1), 10);
  assertThrows(
    () => payloadOf(list(payloadValuesMax + 1)),
    Error,
    "more than 1000000 values",
  );
  assertEquals(payloadOf(list(payloadValuesMax + 1).slice(1)), undefined);
});

Deno.test("ExpressionRecord refuses a payload with too many values", () => {
  const record = recordOf({
    payload: bytes("[1,2,3]"),
    metadata: { a: "1", b: "2" },
  });
  record.valuesMax = 4;
  assertEquals(record.payload, [1, 2, 3]);
  record.valuesMax = 3;
  assertThrows(() => record.payload, Error, "payload has more than 3 values");
  record.valuesMax = 1;
  assertThrows(
    () => record.metadata.size,
    Error,
    "metadata has more than 1 values",
  );
});

Deno.test("ExpressionRecord.forget() drops cached values", () => {
  const reader = new RecordReader([]);
  const encoded = { payload: bytes("[1]"), metadata: { a: "1" } };
  reader.open(viewOf([encoded]));
  reader.seek(0);
  const { expressionRecord } = reader;
  const first = expressionRecord.payload;
  assertEquals(expressionRecord.payload === first, true);
  assertEquals(expressionRecord.metadata.get("a"), "1");
  expressionRecord.forget();
  assertEquals(expressionRecord.payload === first, false);
  reader.open(viewOf([{ metadata: { a: "2" } }]));
  assertEquals(expressionRecord.metadata.get("a"), "2");
});
