import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import { HpackDecoder } from "../../../../../../lib/core/net/http2/hpack/decoder.ts";
import { HpackEncoder } from "../../../../../../lib/core/net/http2/hpack/encoder.ts";
import { hexBytes } from "../../../../../fixtures/net/hex.ts";
import { randomHeaders } from "../../../../../fixtures/net/random_headers.ts";
import { below } from "../../../../../fixtures/wire/mutations.ts";

const bounds = { tableBytes: 4_096, listBytes: 1_000_000, fields: 1_000 };

function call(timeout: string, more: readonly string[] = []): string[] {
  return [
    ...[":method", "POST", ":scheme", "http"],
    ...[":path", "/conveyor.v1.SinkService/Write"],
    ...[":authority", "sink.example:50051", "te", "trailers"],
    ...["content-type", "application/grpc", "user-agent", "grpc-node-js/1.14"],
    ...["grpc-timeout", timeout, ...more],
  ];
}

Deno.test("HpackEncoder sends repeated fields as one byte each", () => {
  const encoder = new HpackEncoder();
  encoder.encode(call("29999m"));
  assertEquals(encoder.encode(call("29999m")).length, 8);
  // A new timeout costs its text, its length, and the index of its name.
  const other = encoder.encode(call("29998m"));
  assertEquals(other.length, 7 + 2 + 1 + 6);
  assertEquals(encoder.encode(call("29998m")), other);
});

Deno.test("HpackEncoder adds no secrets to tables", () => {
  const encoder = new HpackEncoder();
  const secrets = ["authorization", "Bearer 1234", "cookie", "id=5"];
  const first = encoder.encode(secrets).slice();
  // Indexes 23 and 32, both marked as never indexed.
  assertEquals([...first.subarray(0, 3)], [0x1f, 23 - 15, 11]);
  assertEquals([...first.subarray(14, 17)], [0x1f, 32 - 15, 4]);
  assertEquals(encoder.encode(secrets), first);
});

Deno.test("HpackEncoder does not let a long value replace the whole table", () => {
  const encoder = new HpackEncoder();
  encoder.encode(call("1S"));
  encoder.encode(["grpc-message", "x".repeat(3_900)]);
  assertEquals(encoder.encode(call("1S")).length, 8);
});

Deno.test("tableSizeMax sends every size change that the peer must know", () => {
  const encoder = new HpackEncoder();
  const decoder = new HpackDecoder(bounds);
  const sent = (...fields: string[]): number[] => {
    const block = encoder.encode(fields);
    assertEquals(decoder.decode(block).fields, fields);
    return [...block];
  };
  sent("a", "1");
  assertEquals(sent("a", "1"), [0xbe]);
  // More than the encoder uses anyway.
  encoder.tableSizeMax = 65_536;
  assertEquals(sent("a", "1"), [0xbe]);
  encoder.tableSizeMax = 0;
  assertEquals(sent("a", "1")[0], 0x20);
  assertEquals(sent("a", "1")[0], 0x40);
  encoder.tableSizeMax = 4_096;
  assertEquals(sent("a", "1").slice(0, 3), [0x3f, 0xe1, 0x1f]);
  assertEquals(sent("a", "1"), [0xbe]);
  // The table was empty in between, so the peer must empty its own.
  encoder.tableSizeMax = 0;
  encoder.tableSizeMax = 100;
  encoder.tableSizeMax = 4_096;
  assertEquals(sent("a", "1").slice(0, 4), [0x20, 0x3f, 0xe1, 0x1f]);
});

Deno.test("HpackDecoder reads the output of HpackEncoder", () => {
  const random = seededRandom(5);
  for (let connection = 0; connection < 40; connection++) {
    const encoder = new HpackEncoder();
    const decoder = new HpackDecoder(bounds);
    for (let i = 0; i < 100; i++) {
      if (random() < 0.05) encoder.tableSizeMax = below(8_000, random);
      const fields = randomHeaders(random);
      assertEquals(decoder.decode(encoder.encode(fields)).fields, fields);
    }
  }
});

/**
 * Reads the stories of github.com/http2jp/hpack-test-case if HPACK_CASES names a folder with some of them.
 * They contain blocks of other encoders, and their fields.
 */
const casesFolder = Deno.env.get("HPACK_CASES");

interface Story {
  readonly cases: readonly {
    readonly headers: readonly Readonly<Record<string, string>>[];
    readonly wire?: string;
    readonly header_table_size?: number;
  }[];
}

Deno.test({
  name:
    "HpackDecoder reads the blocks of other encoders, and HpackEncoder preserves their fields",
  ignore: casesFolder === undefined,
  fn: () => {
    let blocks = 0;
    for (const encoderName of Deno.readDirSync(casesFolder!)) {
      if (!encoderName.isDirectory) continue;
      const folder = `${casesFolder}/${encoderName.name}`;
      for (const { name } of Deno.readDirSync(folder)) {
        blocks += readStory(
          JSON.parse(Deno.readTextFileSync(`${folder}/${name}`)),
        );
      }
    }
    assert(blocks > 0, `${casesFolder} has no stories`);
  },
});

/** Reads each block, encodes its fields, and reads them again. Returns the number of blocks. */
function readStory({ cases }: Story): number {
  const decoder = new HpackDecoder(bounds);
  const encoder = new HpackEncoder();
  const again = new HpackDecoder(bounds);
  for (const { headers, wire, header_table_size: tableSize } of cases) {
    const fields = headers.flatMap((field) => Object.entries(field).flat());
    if (wire !== undefined) {
      assertEquals(decoder.decode(hexBytes(wire)).fields, fields);
    }
    if (tableSize !== undefined) encoder.tableSizeMax = tableSize;
    assertEquals(again.decode(encoder.encode(fields)).fields, fields);
  }
  return cases.length;
}
