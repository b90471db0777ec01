import { assertEquals, assertThrows } from "@std/assert";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { UnwritableValue } from "../../../../../lib/core/records/json/json_digits.ts";
import { writeJson } from "../../../../../lib/core/records/json/json_writer.ts";

Deno.test("writeJson() writes the text of JSON.stringify", () => {
  const value = [
    Array.from({ length: 0x10000 }, (_, code) => String.fromCharCode(code)),
    [
      "😀",
      "é\n".repeat(300),
      -0,
      -1,
      0.1,
      1e21,
      2 ** 53 - 1,
      1e9,
      undefined,
      null,
    ],
    {
      a: undefined,
      b: true,
      c: () => {},
      constructor: 1,
      '"': { toJSON: String },
    },
    [new Date(0), Object(1), Object("a"), Uint8Array.of(1), new Uint8Array(0)],
    [Object.create(null), Object.create({ a: 1 }), new (class {})(), []],
    Reflect.get(JSON, "rawJSON")("1.0"),
  ];
  const out = new ByteWriter();
  writeJson(out, value);
  assertEquals(new TextDecoder().decode(out.written), JSON.stringify(value));
});

Deno.test("writeJson() refuses a value that would be lost, with its path", () => {
  for (
    const value of [
      NaN,
      -Infinity,
      new Date(NaN),
      new Set([1]),
      new Map(),
      Promise.resolve(),
      /a/,
      new Error("a"),
      [1].values(),
    ]
  ) {
    const { path } = assertThrows(
      () => writeJson(new ByteWriter(), { a: [1, value] }),
      UnwritableValue,
    );
    assertEquals(path, ["a", 1]);
  }
});
