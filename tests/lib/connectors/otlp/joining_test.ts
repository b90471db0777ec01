import { assertEquals, assertMatch } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import {
  type Signal,
  signals,
} from "../../../../lib/connectors/otlp/definition.ts";
import { itemRecords } from "../../../../lib/connectors/otlp/items.ts";
import { itemOf, joined } from "../../../../lib/connectors/otlp/joining.ts";
import { requests } from "../../../../lib/connectors/otlp/messages.ts";
import { faultOf } from "../../../../lib/connectors/otlp/protocol.ts";
import { decode, encode } from "../../../../lib/connectors/otlp/transcoding.ts";
import {
  otlpRequest,
  otlpSamples,
} from "../../../fixtures/formats/otlp_samples.ts";

function assertReturns(signal: Signal, request: object): void {
  const { records } = itemRecords(signal, encode(requests[signal], request));
  const items = records.map(({ payload }) => itemOf(signal, payload!));
  assertEquals(decode(requests[signal], joined(items)), request as never);
}

const itemOfText = (signal: Signal, text: string) =>
  itemOf(signal, new TextEncoder().encode(text));

Deno.test("joined() gives back each field of a split request", () => {
  for (const signal of signals) assertReturns(signal, otlpSamples[signal]);
  const logRecords = [
    { observedTimeUnixNano: "5" },
    { timeUnixNano: "5", observedTimeUnixNano: "5" },
  ];
  assertReturns("logs", otlpRequest("Logs", { logRecords }));
  const dataPoints = [{ asDouble: 2 }, { asInt: "0" }, { asDouble: "-0" }, {}];
  assertReturns(
    "metrics",
    otlpRequest("Metrics", { metrics: [{ gauge: { dataPoints } }] }),
  );
});

Deno.test("joined() keeps the order, and the resource and scope of each item", () => {
  const scoped = (name: string, ...flags: number[]) => ({
    scope: { name },
    logRecords: flags.map((flags) => ({ flags })),
  });
  assertReturns("logs", {
    resourceLogs: [
      { resource: {}, scopeLogs: [scoped("a", 1, 1), scoped("b", 2)] },
      { resource: {}, schemaUrl: "r", scopeLogs: [scoped("b", 3)] },
      { resource: {}, scopeLogs: [scoped("a", 4)] },
    ],
  });
});

Deno.test("joined() keeps the type of random values", () => {
  const random = seededRandom(1);
  const oneOf = <T>(...all: T[]) => all[Math.floor(random() * all.length)]!;
  const keys = ["bytes_value", "double_value", "kvlist_value", "__proto__", ""];
  const valueOf = (depth: number): object =>
    oneOf<() => object>(
      () => ({}),
      () => ({ stringValue: oneOf("", "NaN", "AP8=", "2.0") }),
      () => ({ bytesValue: oneOf("", "AP8=") }),
      () => ({ boolValue: oneOf(true, false) }),
      () => ({ intValue: oneOf("0", "2", "9223372036854775807") }),
      () => ({
        doubleValue: oneOf<unknown>(
          0,
          "-0",
          2,
          1e15,
          1e20,
          1e21,
          5e-324,
          random(),
          "NaN",
          "-Infinity",
        ),
      }),
      ...depth === 0 ? [] : [
        () => ({ arrayValue: { values: [valueOf(depth - 1)] } }),
        () => ({
          kvlistValue: {
            values: [...new Set([oneOf(...keys), oneOf(...keys)])]
              .slice(oneOf(-1, 0))
              .map((key) => ({ key, value: valueOf(depth - 1) })),
          },
        }),
      ],
    )();
  const logRecords = Array.from({ length: 500 }, () => ({
    attributes: [{ key: oneOf(...keys), value: valueOf(3) }],
  }));
  assertReturns("logs", otlpRequest("Logs", { logRecords }));
});

Deno.test("itemOf() takes a record with few fields", () => {
  const item = itemOfText(
    "logs",
    '{"time":"1970-01-01T01:00:01+01:00","body":"a"}',
  );
  const logRecords = [{
    timeUnixNano: "1000000000",
    body: { stringValue: "a" },
  }];
  assertEquals(decode(requests.logs, joined([item])), {
    resourceLogs: [{ resource: {}, scopeLogs: [{ scope: {}, logRecords }] }],
  });
});

Deno.test("itemOf() refuses what a request would lose", () => {
  for (
    const [signal, text, reason] of [
      ["logs", "{", /must be JSON/],
      ["logs", "[]", /must be an object/],
      ["logs", '{"env":"a"}', /"env" is not a field of OTLP/],
      ["logs", '{"scope":{"env":1}}', /"scope.env" is not a field/],
      ["logs", '{"service":"a"}', /"service" must equal .*found "a"/],
      ["logs", '{"time":5}', /"time" must be a text/],
      ["logs", '{"time":"1969-01-01T00:00:00Z"}', /must be an integer from 0/],
      ["logs", '{"body":9223372036854775808}', /must be an integer/],
      ["logs", '{"body":{"bytes_value":"***"}}', /Base64/],
      ["logs", '{"trace_id":"1"}', /32 hex digits/],
      ["traces", '{"duration_ns":1}', /"duration_ns" must equal/],
      ["traces", '{"status":{"text":""}}', /"status.text" is not a field/],
      ["metrics", '{"value":1}', /"type" must be one of gauge/],
      ["metrics", '{"type":"gauge","count":1}', /"count" is not a field/],
    ] as const
  ) {
    let fault = "none";
    try {
      itemOfText(signal, text);
    } catch (error) {
      fault = faultOf(error);
    }
    assertMatch(fault, reason);
  }
});
