/** Protobuf against the bytes and the rules of its specification. */
import { Buffer } from "node:buffer";
import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  InvalidSchema,
  Misfit,
} from "../../../../../lib/connectors/shared/formats/misfit.ts";
import {
  codecOf,
  schemaOf,
} from "../../../../fixtures/formats/schema_samples.ts";

const hex = (text: string) => Buffer.from(text, "hex");
const file = (text: string, head = 'syntax = "proto3";') =>
  schemaOf("protobuf", `${head} ${text}`);
const codec = (fields: string, head?: string) =>
  codecOf(file(`message M { ${fields} }`, head));

Deno.test("protobuf has these bytes for these values", async () => {
  const entry =
    "message AEntry { option map_entry = true; string key = 1; int32 value = 2; } repeated AEntry";
  const cases: [string, string, string][] = [
    ["int32", "150", "089601"],
    ["int32", "-2", "08feffffffffffffffff01"],
    ["int32", "0", ""],
    ["optional int32", "0", "0800"],
    ["uint32", "4294967295", "08ffffffff0f"],
    ["sint64", "-9223372036854775808", "08ffffffffffffffffff01"],
    ["fixed64", "18446744073709551615", "09ffffffffffffffff"],
    ["sfixed32", "-2", "0dfeffffff"],
    ["float", "0.1", "0dcdcccc3d"],
    ["string", '"\\u0000"', "0a0100"],
    ["repeated int32", "[3,270]", "0a03038e02"],
    ["map<bool, string>", '{"true":"a"}', "0a050801120161"],
    [entry, '{"k":1}', "0a050a016b1001"],
    ["enum E { X = 0; } E", "7", "0807"],
    ["google.protobuf.Int64Value", "0", "0a00"],
    [
      "google.protobuf.Timestamp",
      '"1969-12-31T23:59:59.500Z"',
      "0a1108ffffffffffffffffff011080cab5ee01",
    ],
    ["google.protobuf.Duration", '"1.000000001s"', "0a0408011001"],
    ["confluent.type.Decimal", "-1.28", "0a050a01801802"],
    [
      "google.protobuf.Struct",
      '{"k":[null]}',
      "0a0d0a0b0a016b120632040a020800",
    ],
  ];
  for (const [type, value, bytes] of cases) {
    const { encode, decode } = await codec(`${type} a = 1;`),
      json = `{"a":${value}}`;
    assertEquals(
      [encode(json).toString("hex"), decode(hex(bytes))],
      [bytes, json],
    );
  }
});

Deno.test("protobuf merges the fields of a message as other readers do", async () => {
  const cases: [string, string, string][] = [
    ["int32 a = 1;", "080110050802", '{"a":2}'],
    ["repeated int32 a = 1;", "08010a0202030804", '{"a":[1,2,3,4]}'],
    [
      "message N { int32 x = 1; int32 y = 2; } N a = 1;",
      "0a0208010a021002",
      '{"a":{"x":1,"y":2}}',
    ],
    ["oneof o { int32 a = 1; int32 b = 2; }", "10010801", '{"a":1,"b":null}'],
    ["map<int32, int32> a = 1;", "0a0210010a021002", '{"a":{"0":2}}'],
  ];
  for (const [fields, bytes, json] of cases) {
    assertEquals((await codec(fields)).decode(hex(bytes)), json);
  }
});

Deno.test("protobuf knows the presence and the packing of each edition", async () => {
  const old = await codec(
    "required int32 a = 1; optional int32 b = 2; repeated int32 c = 3;",
    'syntax = "proto2";',
  );
  assertEquals(old.encode('{"a":0,"c":[1,2]}'), hex("080018011802"));
  assertEquals(old.decode(hex("0800")), '{"a":0,"b":null,"c":[]}');
  assertThrows(() => old.decode(hex("")), Misfit, '"a" is missing');
  const recent = await codec(
    "int32 a = 1; int32 b = 2 [features.field_presence = IMPLICIT];",
    'edition = "2023";',
  );
  assertEquals(recent.decode(hex("")), '{"a":null,"b":0}');
});

Deno.test("protobuf refuses what it would change", async () => {
  const { encode, decode } = await codec(
    "oneof o { int32 a = 1; int32 b = 2; } map<string, int32> c = 3; string d = 4; M e = 5;",
  );
  assertThrows(() => encode('{"a":1,"b":2}'), Misfit, 'not be set with "a"');
  assertThrows(
    () => encode('{"c":{"k":null}}'),
    Misfit,
    '"c.k" must be an integer',
  );
  assertThrows(() => decode(hex("0a00")), Misfit, "wire type 0");
  assertThrows(() => decode(hex("2201ff")), Misfit, "not UTF-8");
  const deep = Array(101).fill(0).reduce(
    (
      inner: number[],
    ) => [0x2a, inner.length & 127 | 128, inner.length >> 7, ...inner],
    [],
  );
  assertThrows(() => decode(Uint8Array.from(deep)), Misfit, "deeper than 100");
});

Deno.test("protobuf refuses a group, which has other bytes than a message", async () => {
  for (
    const [fields, head] of [
      ["optional group G = 1 {}", 'syntax = "proto2";'],
      ["M g = 1 [features.message_encoding = DELIMITED];", 'edition = "2023";'],
    ]
  ) {
    await assertRejects(
      () => codec(fields!, head),
      InvalidSchema,
      '"g" is a group',
    );
  }
});

Deno.test("protobuf reads a schema that is a descriptor in Base64", async () => {
  // package p; message M { optional sint32 a = 1; repeated M b = 2; }, in proto3.
  const fields = "120b0a016118012001281148" + "00" +
    "120f0a016218022003280b32042e702e4d";
  const descriptor = hex(`12017022210a014d${fields}620670726f746f33`);
  const { decode } = await codecOf(
    schemaOf("protobuf", descriptor.toString("base64")),
  );
  assertEquals(decode(hex("08011200")), '{"a":-1,"b":[{"a":null,"b":[]}]}');
});

Deno.test("protobuf finds the type of a message by its path of indexes", async () => {
  const schema = file(
    "enum E { X = 0; } message A { int32 a = 1; } message B { enum F { Y = 0; } message C { int32 c = 1; } }",
  );
  const { encode, decode } = await codecOf(schema, {
    isFramed: true,
    message: "B.C",
  });
  assertEquals(encode('{"c":1}'), hex("0402000801"));
  assertEquals(
    ["0402000801", "000801", "02000801"].map((each) => decode(hex(each))),
    ['{"c":1}', '{"a":1}', '{"a":1}'],
  );
  for (const path of ["0201", "0204", "01", "feffffff0f"]) {
    assertThrows(() => decode(hex(path)), Misfit);
  }
  const reader = file(
    "message Z {} message A { int64 b = 1; string more = 2; }",
  );
  const evolved = await codecOf(schema, { isFramed: true }, reader);
  assertEquals(evolved.decode(hex("000801")), '{"b":1,"more":""}');
});

Deno.test("protobuf knows a type of each file that Confluent's registry knows by itself", async () => {
  const values = Object.entries({
    "google.type.CalendarPeriod": ["0803", '"FORTNIGHT"'],
    "google.type.DayOfWeek": ["0807", '"SUNDAY"'],
    "google.type.Month": ["080c", '"DECEMBER"'],
    "google.type.Fraction": ["0a0408011003", '{"numerator":1,"denominator":3}'],
    "google.protobuf.SourceContext": ["0a030a0161", '{"file_name":"a"}'],
  });
  for (const [type, [bytes, json]] of values) {
    assertEquals(
      (await codec(`${type} a = 1;`)).decode(hex(bytes!)),
      `{"a":${json}}`,
    );
  }
  const names = Object.entries({
    "google.type":
      "Color Date DateTime Decimal Expr Interval LatLng LocalizedText Money PhoneNumber PostalAddress Quaternion TimeOfDay",
    "google.protobuf":
      "Any Api Duration Empty FieldMask FileDescriptorSet Struct Timestamp Type BoolValue",
    confluent: "Meta type.Decimal type.Variant",
  }).flatMap(([space, all]) =>
    all.split(" ").map((name) => `${space}.${name}`)
  );
  const meta =
    '[(confluent.field_meta) = { tags: ["PII"], params: [{ key: "a", value: "b" }] }]';
  for (const name of names) {
    const { encode, decode } = await codec(`${name} a = 1 ${meta};`);
    const json = decode(hex("0a00"));
    assertEquals(decode(encode(json)), json, name);
  }
});

Deno.test("protobuf takes the names and the Base64 of its JSON mapping", async () => {
  const { encode } = await codec(
    'int32 order_id = 1; int32 b = 2 [json_name = "Big"]; bytes c = 3;',
  );
  assertEquals(
    encode('{"orderId":1,"Big":2,"c":"-_8"}'),
    hex("080110021a02fbff"),
  );
  assertThrows(
    () => encode('{"orderId":1,"order_id":2}'),
    Misfit,
    'not be set with "order_id"',
  );
  assertThrows(() => encode('{"orderid":1}'), Misfit, "not in the schema");
});

Deno.test("protobuf gives Any and FieldMask as fields or unpacked, and takes both", async () => {
  const schema = file(
    "message M { google.protobuf.Any a = 1; google.protobuf.FieldMask m = 2; } message N { int32 n = 1; }",
  );
  const plain = await codecOf(schema);
  const unpacking = await codecOf({ ...schema, mapping: { unpack: true } });
  const any = (name: string, value: string) =>
    `{"type_url":"t/${name}","value":"${value}"}`;
  for (
    const [fields, unpacked] of [
      [any("N", "CAc="), '{"@type":"t/N","n":7}'],
      [any("google.protobuf.Empty", ""), '{"@type":"t/google.protobuf.Empty"}'],
      [
        any("google.protobuf.Duration", "CAc="),
        '{"@type":"t/google.protobuf.Duration","value":"7s"}',
      ],
      [any("Unknown", "CAc="), any("Unknown", "CAc=")],
    ]
  ) {
    const json = `{"a":${fields},"m":{"paths":["ship_to.city","id"]}}`;
    const other = `{"a":${unpacked},"m":"shipTo.city,id"}`;
    const bytes = plain.encode(json);
    assertEquals(
      [plain.decode(bytes), unpacking.decode(bytes), plain.encode(other)],
      [json, other, bytes],
    );
  }
  assertThrows(
    () => plain.encode('{"a":{"@type":"t/X"}}'),
    Misfit,
    '"@type" of the schema',
  );
});

Deno.test("protobuf keeps an extension, and a number that a closed enum lacks", async () => {
  const { encode, decode } = await codecOf(file(
    "package p; message M { optional E e = 1; extensions 2 to 9; } enum E { X = 0; } extend M { optional int32 more = 2; }",
    'syntax = "proto2";',
  ));
  assertEquals(
    [decode(hex("")), decode(hex("1007"))],
    ['{"e":null}', '{"e":null,"[p.more]":7}'],
  );
  assertEquals(encode('{"[p.more]":7}'), hex("1007"));
  assertEquals(encode(decode(hex("0805"))), hex("0805"));
});
