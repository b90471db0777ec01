import { assertEquals, assertThrows } from "@std/assert";
import { signals } from "../../../../lib/connectors/otlp/definition.ts";
import { json } from "../../../../lib/connectors/otlp/http_bodies.ts";
import {
  anyValue,
  logRecord,
  type Message,
  requests,
  span,
} from "../../../../lib/connectors/otlp/messages.ts";
import { readAs } from "../../../../lib/connectors/otlp/protocol.ts";
import { decode, encode } from "../../../../lib/connectors/otlp/transcoding.ts";
import { ByteWriter } from "../../../../lib/core/records/byte_writer.ts";
import { otlpSamples } from "../../../fixtures/formats/otlp_samples.ts";

const read = (message: Message, text: string) =>
  decode(
    message,
    readAs("logs", () => json.read(message, new TextEncoder().encode(text))),
  );

Deno.test("encode() and decode() keep every field of OTLP", () => {
  for (const signal of signals) {
    const sample = otlpSamples[signal], message = requests[signal];
    assertEquals<object>(decode(message, encode(message, sample)), sample);
  }
});

Deno.test("encode() reads the JSON that senders write beside the usual form", () => {
  assertEquals(
    read(
      span,
      `{"span_id":"A1A2A3A4A5A6A7FF","parentSpanId":"","traceId":null,"later":{"a":[1]},
      "kind":"SPAN_KIND_CLIENT","status":{"code":7},"name":"cut \\ud83d",
      "startTimeUnixNano":1767225600123456789,"endTimeUnixNano":"1.5e18",
      "attributes":[{"value":{"bytesValue":"-_8"}},{"value":{"doubleValue":-0.0}}]}`,
    ),
    {
      spanId: "a1a2a3a4a5a6a7ff",
      parentSpanId: "",
      kind: 3,
      status: { code: 7 },
      name: "cut \ufffd",
      startTimeUnixNano: "1767225600123456789",
      endTimeUnixNano: "1500000000000000000",
      attributes: [
        { value: { bytesValue: "+/8=" } },
        { value: { doubleValue: "-0" } },
      ],
    },
  );
});

Deno.test("encode() names the field of a value that does not fit", () => {
  for (
    const [text, says] of [
      ['{"spanId":"gMEgDJS+EXg="}', '"spanId" must be 16 hex digits'],
      ['{"timeUnixNano":-1}', '"timeUnixNano" must be an integer from 0'],
      ['{"body":{"intValue":"9223372036854775808"}}', '"body.intValue" must'],
      ['{"body":"text"}', '"body" must be an object'],
      ['{"attributes":{}}', '"attributes" must be an array'],
      ['{"body":', "must be JSON"],
    ] as const
  ) assertThrows(() => read(logRecord, text), Error, says);
});

Deno.test("decode() merges messages, reads unpacked lists, and takes the last member of a oneof", () => {
  const hex = Uint8Array.fromHex;
  assertEquals(decode(span, hex("7a021802" + "7a03120178" + "f80101")), {
    status: { code: 2, message: "x" },
  });
  assertEquals(decode(anyValue, hex("1805" + "0a0178")), { stringValue: "x" });
  const buckets = [1, 2, 2, 10, 1, 8].reduce(
    (message, number) => message.byNumber[number]!.message!,
    requests.metrics,
  );
  assertEquals(decode(buckets, hex("1001" + "12020203")), {
    bucketCounts: ["1", "2", "3"],
  });
});

Deno.test("encode() and decode() refuse a value of more than 100 levels", () => {
  let value: object = {};
  for (let level = 1; level < 100; level++) {
    value = { arrayValue: { values: [value] } };
  }
  const bytes = encode(anyValue, value);
  assertEquals<object>(decode(anyValue, bytes), value);
  const deeper = new ByteWriter();
  const list = deeper.open(0x2a), element = deeper.open(0x0a);
  deeper.raw(bytes).close(element).close(list);
  assertThrows(() => decode(anyValue, deeper.written), Error, "100 levels");
  assertThrows(
    () => encode(anyValue, { arrayValue: { values: [value] } }),
    Error,
    "100 levels",
  );
});
