/** Avro against the bytes and the rules of its specification. */
import { Buffer } from "node:buffer";
import { crc32, deflateRawSync, zstdCompressSync } from "node:zlib";
import {
  assertEquals,
  assertMatch,
  assertRejects,
  assertThrows,
} from "@std/assert";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { ByteReader } from "../../../../../lib/connectors/shared/formats/byte_reader.ts";
import { messageFormat } from "../../../../../lib/connectors/shared/formats/message_codec.ts";
import { avroBlockBytesMax } from "../../../../../lib/connectors/shared/formats/limits.ts";
import {
  InvalidSchema,
  Misfit,
} from "../../../../../lib/connectors/shared/formats/misfit.ts";
import { binaryRowsOf } from "../../../../fixtures/formats/binary_rows.ts";
import {
  codecOf,
  schemaOf,
} from "../../../../fixtures/formats/schema_samples.ts";

const schema = (json: unknown) => schemaOf("avro", JSON.stringify(json));
const codec = (json: unknown, wanted?: unknown) =>
  codecOf(schema(json), {}, wanted === undefined ? undefined : schema(wanted));
const hex = (text: string) => Buffer.from(text, "hex");
const record = (
  name: string,
  fields: Record<string, unknown>,
  ...more: object[]
) => ({
  type: "record",
  name,
  fields: [
    ...Object.entries(fields).map(([name, type]) => ({ name, type })),
    ...more,
  ],
});
const logical = (type: string, logicalType: string, more = {}) => ({
  type,
  logicalType,
  ...more,
});
const money = logical("bytes", "decimal", { precision: 4, scale: 2 });
const bigDecimal = logical("bytes", "big-decimal");
const uuid = logical("fixed", "uuid", { name: "U", size: 16 });
const duration = logical("fixed", "duration", { name: "D", size: 12 });
const twins = [record("s.A", { a: "int" }), record("s.B", { a: "int" })];
const micros = logical("long", "timestamp-micros");

Deno.test("avro has these bytes for these values", async () => {
  const fixed = { ...money, type: "fixed", name: "F", size: 3 };
  const cases: [unknown, string, string][] = [
    ["long", "-64", "7f"],
    ["long", "64", "8001"],
    ["long", "9007199254740993", "8280808080808020"],
    ["long", "-9007199254740992", "ffffffffffffff1f"],
    ["long", "-9223372036854775808", "ffffffffffffffffff01"],
    ["int", "-2147483648", "ffffffff0f"],
    ["double", "-0.0", "0000000000000080"],
    ["float", '"NaN"', "0000c07f"],
    [
      record("R", { a: "long", b: "string" }),
      '{"a":27,"b":"foo"}',
      "3606666f6f",
    ],
    [{ type: "array", items: "long" }, "[3,27]", "04063600"],
    [["null", "string"], '"a"', "020261"],
    [["float", "long"], "16777217", "0282808010"],
    [["bytes", "long", "string"], '"1234"', "040831323334"],
    [[record("A", { a: "int" }), record("B", { b: "int" })], '{"b":1}', "0202"],
    [money, "1.28", "040080"],
    [money, "-0.01", "02ff"],
    [fixed, "-1.00", "ffff9c"],
    [logical("bytes", "decimal", { precision: 1, scale: 2 }), '"AQ=="', "0201"],
    [logical("int", "time-millis"), '"00:00:00.001"', "02"],
    [
      logical("long", "local-timestamp-nanos"),
      '"1969-12-31T23:59:59.999999999"',
      "01",
    ],
    [micros, "9223372036854775807", "feffffffffffffffff01"],
    [bigDecimal, "12.34", "080404d204"],
    [bigDecimal, "-0.001", "0602ff06"],
    [
      uuid,
      '"00112233-4455-6677-8899-aabbccddeeff"',
      "00112233445566778899aabbccddeeff",
    ],
    [{ ...uuid, size: 1 }, '"/w=="', "ff"],
    [duration, '"P14M2DT4294967.295S"', "0e00000002000000ffffffff"],
    [
      [
        record("A", { a: "int", b: ["null", "int"] }),
        record("B", { a: "int" }),
      ],
      '{"a":1}',
      "0202",
    ],
    [
      [record("A", { a: "int" }), record("B", { a: "string" })],
      '{"a":"x"}',
      "020278",
    ],
    [{ type: { type: "string", "avro.java.string": "String" } }, '""', "00"],
  ];
  for (const [type, json, bytes] of cases) {
    const { encode, decode } = await codec(type);
    assertEquals(
      [encode(json).toString("hex"), decode(hex(bytes))],
      [bytes, json],
    );
  }
  const bare = await codecOf(schema("bytes"), { isFramed: true });
  assertEquals(
    [bare.encode('"AP8="'), bare.decode(hex("00ff"))],
    [hex("00ff"), '"AP8="'],
  );
  const list = await codec({ type: "array", items: "long" });
  assertEquals(list.decode(hex("010206023600")), "[3,27]");
});

Deno.test("avro takes the other forms of a value", async () => {
  const cases: [unknown, string, string][] = [
    [bigDecimal, '"12.34"', "080404d204"],
    [bigDecimal, '"BATSBA=="', "080404d204"],
    [duration, '"P1Y1WT1M"', "0c0000000700000060ea0000"],
    [twins, '{"s.B":{"a":1}}', "0202"],
    [twins, '{"B":{"a":1}}', "0202"],
  ];
  for (const [type, json, bytes] of cases) {
    assertEquals((await codec(type)).encode(json), hex(bytes));
  }
  const first = await codecOf({
    ...schema(twins),
    mapping: { first_branch: true },
  });
  assertEquals(first.encode('{"a":1}'), hex("0002"));
});

Deno.test("avro names the branch of an item in an array only for the payload that it had", async () => {
  const format = await messageFormat("avro"), options = { isFramed: false };
  const list = schema(
    record("R", { one: twins, all: { type: "array", items: ["s.A", "s.B"] } }),
  );
  let branches = "";
  format.decoder(list, options)(
    new ByteReader(hex("020202020200")),
    new ByteWriter(),
    (text) => branches = text,
  );
  assertMatch(branches, /^{"\/one":"s.B","\/all\/0":"s.B",/);
  const encode = await format.encoder(list, options);
  const names = { recordType: () => "", branches: () => branches };
  const write = (json: string) => {
    const out = new ByteWriter();
    encode(Buffer.from(json), out, undefined, names);
    return out.written.toHex();
  };
  assertEquals(write('{"one":{"a":2},"all":[]}'), "020400");
  assertThrows(
    () => write('{"one":{"a":1},"all":[{"a":2}]}'),
    Misfit,
    "fits the records",
  );
});

Deno.test("avro refuses a value that it would change", async () => {
  const cases: [unknown, string, string][] = [
    ["int", "2147483648", "from -2147483648 to 2147483647"],
    ["long", "9223372036854775808", "found 9223372036854775808"],
    ["long", "1.5", "must be an integer"],
    ["long", "1e999999999", "must be an integer"],
    ["float", "1e39", "float of 32 bits"],
    ["string", '"\\ud800"', "Unicode"],
    [uuid, '"0011"', "a UUID such as"],
    [duration, '"PT0.0001S"', "a duration such as"],
    [duration, '"PT4294968S"', "a duration such as"],
    [bigDecimal, '"abcd"', "must be a number"],
    [
      record("R", { e: twins }),
      '{"e":{"a":1}}',
      '"e" fits the records s.A and s.B',
    ],
    [money, "1.005", "2 after it"],
    [money, "100", "2 digits before"],
    [micros, '"2026-01-01T00:00:00.1234567Z"', "at most 6 digits"],
    [micros, '"2026-01-01T00:00:00"', "such as"],
    [logical("int", "date"), '"2026-02-29"', "such as"],
    [
      record("R", { a: ["null", record("S", { b: "int" })] }),
      '{"a":{}}',
      '"a.b" is missing',
    ],
  ];
  for (const [type, json, words] of cases) {
    const { encode } = await codec(type);
    assertThrows(() => encode(json), Misfit, words);
  }
});

Deno.test("avro refuses bytes that break its rules", async () => {
  const cases: [unknown, string, string][] = [
    ["long", "0000", "1 bytes after its end"],
    ["long", "ffffffffffffffffff02", "more than 64 bits"],
    ["int", "8080808010", "32 bits"],
    [bigDecimal, "040201", "does not end"],
    [bigDecimal, "0a0201feff03", "a scale up to 1000"],
    ["string", "01", "does not end"],
    ["string", "06eda080", "not UTF-8"],
    ["string", "04c080", "not UTF-8"],
    [["null", "int"], "04", "branch from 0 to 1"],
    [{ type: "array", items: "null" }, "feffffffff0f", "larger than 16 MiB"],
    [record("R", { a: "R" }), "", "deeper than 100"],
  ];
  for (const [type, bytes, words] of cases) {
    const { decode } = await codec(type);
    assertThrows(() => decode(hex(bytes)), Misfit, words);
  }
  await assertRejects(
    () => codec(record("R", { a: "S" })),
    InvalidSchema,
    '"S" is not defined',
  );
});

Deno.test("avro gives up on a schema that doubles its work at each level", async () => {
  let type: unknown = record("R0", { ["long".repeat(1_000)]: "null" });
  for (let n = 1; n < 60; n++) {
    type = record(`R${n}`, { a: type, b: `R${n - 1}` });
  }
  for (const wanted of [type, record("R59", {})]) {
    const { decode } = await codec(type, wanted);
    assertThrows(() => decode(hex("")), Misfit, "larger than 16 MiB");
  }
  const twin = record("B", { a: ["A", "B"] });
  const { encode } = await codec(record("A", { a: ["A", twin] }));
  assertThrows(() => encode(`${'{"a":'.repeat(40)}1${"}".repeat(40)}`), Misfit);
});

Deno.test("avro gives a message the form of the reader's schema", async () => {
  const kind = { type: "enum", name: "K", symbols: ["A", "B"] };
  const writer = record("R", {
    old: "int",
    gone: "string",
    kind,
    text: "bytes",
  });
  const reader = record(
    "R",
    {
      kind: { ...kind, symbols: ["A", "X"], default: "X" },
      text: ["null", "string"],
    },
    { name: "id", aliases: ["old"], type: "long" },
    { name: "price", type: money, default: "\u00ff" },
    { name: "none", type: ["null", "int"], default: null },
  );
  const { encode, decode } = await codec(writer, reader);
  const bytes = encode('{"old":1,"gone":"x","kind":"B","text":"w6k="}');
  assertEquals(
    decode(bytes),
    '{"id":1,"kind":"X","text":"é","price":-0.01,"none":null}',
  );
  for (
    const [fields, words] of [
      [{ more: "int" }, '"more" is missing'],
      [{
        old: "string",
      }, '"old" has the type int'],
    ] as const
  ) {
    const other = await codec(writer, record("R", fields));
    assertThrows(() => other.decode(bytes), Misfit, words);
  }
});

Deno.test("avro uses a default only if the field is missing", async () => {
  // Debezium has registered such defaults, which are not valid.
  const { encode } = await codec(
    record(
      "R",
      {},
      { name: "a", type: "int", default: "x" },
      { name: "b", type: "int", default: 3 },
    ),
  );
  assertEquals(encode('{"a":1}'), hex("0206"));
  assertThrows(() => encode("{}"), Misfit, "no valid default");
});

/** A file of the type `int`. Each block is its number of rows and its bytes. */
function fileOf(codec: string, ...blocks: [number, Uint8Array][]): Uint8Array {
  const out = new ByteWriter().text("Obj\x01").byte(4),
    sync = Buffer.alloc(16, 7);
  for (const text of ["avro.schema", '"int"', "avro.codec", codec]) {
    out.varint(2 * text.length).text(text);
  }
  out.byte(0).raw(sync);
  for (const [count, bytes] of blocks) {
    out.varint(2 * count).varint(2 * bytes.length).raw(bytes).raw(sync);
  }
  return out.written;
}

const shown = async (file: Uint8Array, skipped = 0) =>
  (await binaryRowsOf("avro", file, skipped)).flat().join();

Deno.test("avro files are read with each codec, and a damaged block is one unreadable row", async () => {
  const rows = hex("020402040204"), sum = Buffer.alloc(4);
  sum.writeUInt32BE(crc32(rows));
  const packed = {
    null: rows,
    deflate: deflateRawSync(rows),
    zstandard: zstdCompressSync(rows),
    // Two literal bytes, and a copy of four that overlaps itself.
    snappy: Buffer.concat([hex("060402040102"), sum]),
  };
  for (const [codec, bytes] of Object.entries(packed)) {
    const file = fileOf(codec, [6, bytes.subarray(0, -2)], [6, bytes]);
    assertMatch(
      await shown(file),
      /^Error: the Avro block at byte \d+ is damaged: .* 6 rows,1,2,1,2,1,2$/,
    );
    assertEquals(await shown(file, 6), "1,2,1,2,1,2");
  }
  assertMatch(
    await shown(fileOf("null", [5, rows])),
    /^Error: .*bytes after its last row/,
  );
  assertMatch(await shown(fileOf("xz")), /must be one of null, .*found "xz"/);
});

Deno.test("avro files refuse a block that is too large when it is unpacked", async () => {
  const zeros = new Uint8Array(avroBlockBytesMax + 1);
  const packed = {
    deflate: deflateRawSync(zeros, { level: 1 }),
    zstandard: zstdCompressSync(zeros),
    snappy: hex("ffffffff0f00000000"),
  };
  for (const [codec, bytes] of Object.entries(packed)) {
    assertMatch(
      await shown(fileOf(codec, [1, bytes])),
      /64 MiB|at most 67108864/,
    );
  }
});

Deno.test("avro tells apart branches whose names differ only in their namespace", async () => {
  const branch = (name: string, field: string) => (
    { type: "record", name, fields: [{ name: field, type: "long" }] }
  );
  const text = JSON.stringify([branch("a.Item", "x"), branch("b.Item", "y")]);
  const codec = await codecOf(
    schemaOf("avro", text),
    {},
    schemaOf("avro", text),
  );
  assertEquals(codec.decode(codec.encode('{"y":1}')), '{"y":1}');
});
