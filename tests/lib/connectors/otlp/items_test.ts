import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { Code, type ConveyorError } from "../../../../lib/base/errors.ts";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { unreadableType } from "../../../../lib/base/unreadable_type.ts";
import {
  type Signal,
  signals,
} from "../../../../lib/connectors/otlp/definition.ts";
import {
  itemRecords,
  TooManyItems,
} from "../../../../lib/connectors/otlp/items.ts";
import { requests } from "../../../../lib/connectors/otlp/messages.ts";
import { countItems } from "../../../../lib/connectors/otlp/protocol.ts";
import { encode } from "../../../../lib/connectors/otlp/transcoding.ts";
import {
  otlpRequest,
  otlpSamples,
} from "../../../fixtures/formats/otlp_samples.ts";

const textOf = (bytes?: Uint8Array) =>
  new TextDecoder("utf-8", { fatal: true }).decode(bytes);
const recordsOf = (signal: Signal, request: object = otlpSamples[signal]) =>
  itemRecords(signal, encode(requests[signal], request)).records;
const textsOf = (signal: Signal, request?: object) =>
  recordsOf(signal, request).map(({ payload }) => textOf(payload));
const logs = (...logRecords: object[]) => otlpRequest("Logs", { logRecords });

const at = '"2026-01-01T00:00:00.123456789Z"';
const later = '"2026-01-01T00:00:01.123456790Z"';
const ids =
  '"trace_id":"0102030405060708090a0b0c0d0e0fff","span_id":"a1a2a3a4a5a6a7ff"';
const attributes = '"attributes":{"k":"v"}';
const described = `${attributes},"dropped_attributes_count":1`;
const origin =
  `"resource":{"attributes":{"service.name":"shop"},"dropped_attributes_count":2,` +
  `"entity_refs":[{"schema_url":"e","type":"service","id_keys":["service.name"],"description_keys":["a","b"]}],"schema_url":"r"},` +
  `"service":"shop","scope":{"name":"cart","version":"1",${described},"schema_url":"s"}`;

Deno.test("itemRecords() writes a log record and a span with exact values", () => {
  assertEquals(textsOf("logs"), [
    `{"time":${at},"observed_time":${later},"severity_number":17,"severity_text":"ERROR","event_name":"paid",` +
    `"body":{"text":"a\\"\\n\\u0000é😀","no":false,"min":-9223372036854775808,"whole":2.0,"nan":{"double_value":"NaN"},` +
    `"bytes":{"bytes_value":"AP/+"},"list":[0,null],"__proto__":{"k":"v"}},${described},${ids},"flags":1,"has_time":true,${origin}}`,
  ]);
  assertEquals(textsOf("traces"), [
    `{${ids},"trace_state":"a=b","parent_span_id":"00000000000000ff","name":"pay","kind":"server",` +
    `"start_time":${at},"end_time":${later},${described},` +
    `"events":[{"time":${at},"name":"tried",${described}}],"dropped_events_count":3,` +
    `"links":[{${ids},"trace_state":"c=d",${described},"flags":256}],"dropped_links_count":4,` +
    `"status":{"code":"error","message":"declined"},"flags":257,"duration_ns":1000000001,${origin}}`,
  ]);
  const { recordType, eventTime } = recordsOf("traces")[0]!;
  assertEquals(
    [recordType, eventTime],
    ["otlp.span", {
      seconds: 1_767_225_600n,
      nanos: 123_456_789,
    }],
  );
});

Deno.test("itemRecords() writes the points of all kinds of metrics", () => {
  const max = "18446744073709551615";
  const exemplars =
    `"exemplars":[{"time":${at},"value":-1,"filtered_attributes":{"k":"v"},${ids}},` +
    `{"time":null,"value":0.5,"filtered_attributes":{},${ids}}]`;
  const spread = `"count":${max},"sum":1.5,"min":0.0,"max":1e+300`;
  const bare = '"description":"","unit":"","metadata":{}';
  const delta = `${bare},"aggregation_temporality":"delta"`;
  assertEquals(
    textsOf("metrics"),
    [
      `"value":"-Infinity",${attributes},"exemplars":[],"flags":1,"type":"gauge","name":"g","description":"d","unit":"s","metadata":{"k":"v"}`,
      `"value":9007199254740993,${attributes},${exemplars},"flags":0,"type":"sum","name":"s",${bare},"aggregation_temporality":"cumulative","is_monotonic":true`,
      `${spread},"bucket_counts":[0,${max}],"explicit_bounds":[0.1],${attributes},${exemplars},"flags":1,"type":"histogram","name":"h",${delta}`,
      `${spread},"scale":-3,"zero_count":5,"zero_threshold":0.25,"positive":{"offset":-2147483648,"bucket_counts":[1,300]},` +
      `"negative":{"offset":7,"bucket_counts":[${max}]},${attributes},${exemplars},"flags":1,"type":"exponential_histogram","name":"e",${delta}`,
      `"count":${max},"sum":1.5,"quantile_values":[{"quantile":0.5,"value":3.0}],${attributes},"flags":1,"type":"summary","name":"q",${bare}`,
    ].map((own) => `{"start_time":${at},"time":${later},${own},${origin}}`),
  );
});

Deno.test("itemRecords() writes unset fields, and the observed time of a log record without a time", () => {
  const logRecords = [{ observedTimeUnixNano: "1767225600123456789" }];
  const none = '"attributes":{},"dropped_attributes_count":0';
  assertEquals(
    textsOf("logs", { resourceLogs: [{}, { scopeLogs: [{ logRecords }] }] }),
    [
      `{"time":${at},"observed_time":${at},"severity_number":0,"severity_text":"","event_name":"","body":null,${none},` +
      `"trace_id":null,"span_id":null,"flags":0,"has_time":false,"resource":{${none},"entity_refs":[],"schema_url":""},` +
      `"service":null,"scope":{"name":"","version":"",${none},"schema_url":""}}`,
    ],
  );
});

Deno.test("itemRecords() calls a request unique only if new events cannot make an equal one", () => {
  const isUnique = (signal: Signal, request: object) =>
    itemRecords(signal, encode(requests[signal], request)).isUnique;
  const times = (count: number, step: number) =>
    Array.from({ length: count }, (_, n) => ({ timeUnixNano: ++n * step }));
  const milli = { timeUnixNano: 1e6 };
  for (
    const [expected, ...logRecords] of [
      [true, milli, { timeUnixNano: 1_001_000 }],
      [true, { ...milli, observedTimeUnixNano: 1_001_000 }],
      [true, ...times(10, 1e6)],
      [false, ...times(9, 1e6), milli],
      [false, ...times(20, 1e9)],
      [false, {}],
      // Milliseconds that went through a double.
      [false, { timeUnixNano: `${BigInt(1_766_741_504_123 * 1e6)}` }],
      [false, { timeUnixNano: "1766741504122999999" }],
    ] as const
  ) assertEquals(isUnique("logs", logs(...logRecords)), expected);
  const gauge = { gauge: { dataPoints: [milli] } };
  const sum = (aggregationTemporality: number) => ({
    sum: { dataPoints: [milli], aggregationTemporality },
  });
  for (
    const [expected, ...metrics] of [
      [true, gauge, sum(2)],
      [false, gauge, sum(1)],
      [false, { gauge: { dataPoints: [{}] } }],
    ] as const
  ) {
    assertEquals(
      isUnique("metrics", otlpRequest("Metrics", { metrics })),
      expected,
    );
  }
});

Deno.test("itemRecords() makes only the item with a broken text unreadable", () => {
  const request = encode(
    requests.logs,
    logs({ severityText: "~" }, { severityText: "fine" }),
  );
  request[request.indexOf(0x7e)] = 0xff;
  const [broken, fine] = itemRecords("logs", request).records;
  assertEquals(
    [broken!.recordType, broken!.payload!.toHex(), fine!.recordType],
    [unreadableType, "1a01ff", "otlp.log_record"],
  );
  assertMatch(broken!.metadata!.error!, /not UTF-8/);
});

Deno.test("itemRecords() refuses a small request that makes too many records or bytes", () => {
  const empty = (count: number) => Array(count).fill({});
  const scope = { name: "x".repeat(1024 * 1024) };
  for (
    const scoped of [
      { logRecords: empty(100_001) },
      { scope, logRecords: empty(65) },
    ]
  ) {
    assertThrows(
      () => recordsOf("logs", { resourceLogs: [{ scopeLogs: [scoped] }] }),
      TooManyItems,
    );
  }
});

Deno.test("itemRecords() gives an error or all items for a damaged request", () => {
  const random = seededRandom(1);
  const below = (end: number) => Math.floor(random() * end);
  for (const signal of signals) {
    const whole = encode(requests[signal], otlpSamples[signal]);
    for (let round = 0; round < 200; round++) {
      const isCut = round % 10 === 0;
      const bytes = whole.slice(0, isCut ? -1 - below(100) : undefined);
      if (!isCut) bytes[below(bytes.length)] = below(256);
      let records;
      try {
        records = itemRecords(signal, bytes).records;
      } catch (error) {
        assertEquals((error as ConveyorError).code, Code.InvalidArgument);
        continue;
      }
      assert(!isCut, `round ${round} of ${signal} was cut`);
      assertEquals(records.length, countItems(signal, bytes));
      for (const { recordType, payload } of records) {
        if (recordType !== unreadableType) JSON.parse(textOf(payload));
      }
    }
  }
});
