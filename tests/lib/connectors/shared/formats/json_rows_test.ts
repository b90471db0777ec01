import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import type { ReadOptions } from "../../../../../lib/connectors/shared/formats/format.ts";
import { lineBytesMax } from "../../../../../lib/connectors/shared/formats/limits.ts";
import { rowsOf, shown } from "../../../../fixtures/formats/rows.ts";

/** Also checks that single bytes give the same rows. A fault is shown without the parser's words. */
function read(
  input: string | Uint8Array,
  options: Partial<ReadOptions> = {},
): string[] {
  const bytes = typeof input === "string" ? Buffer.from(input) : input;
  const rows = rowsOf("json", bytes, options);
  assertEquals(rowsOf("json", bytes, options, { chunkBytes: 1 }), rows);
  return rows.map((row) => row.fault?.split(":")[0] ?? shown(row));
}

const items = [{ a: "é ]", b: ["x", { c: [] }] }, { a: '"\\' }];
const texts = items.map((item) => JSON.stringify(item));
const indented = JSON.stringify(items, null, 2);

Deno.test("JsonRows reads the same records in the forms that people save", () => {
  const forms: [string | Uint8Array, Partial<ReadOptions>?][] = [
    [texts.join("\r\n")],
    [texts.join("")],
    [`[${texts}]`],
    [`[\n${texts.join(",\n")}\n]\n`],
    [texts.map((text) => `[${text}]`).join("[]")],
    [`\ufeff${indented}`],
    [items.map((item) => JSON.stringify(item, null, "\t")).join("\n")],
    [`Export {\n${indented}`, { skip_lines: 1 }],
    [Buffer.from(`\ufeff${indented}`, "utf16le")],
    [Buffer.from(indented, "utf16le").swap16(), { encoding: "utf-16be" }],
    [Buffer.from(indented, "latin1"), { encoding: "windows-1252" }],
  ];
  for (const [input, options] of forms) {
    assertEquals(read(input, options), texts);
  }
});

Deno.test("JsonRows reads scalars, and keeps their digits", () => {
  assertEquals(read('[1.10 , "a,]",null\n]\n12345678901234567890\n"b"'), [
    "1.10",
    '"a,]"',
    "null",
    "12345678901234567890",
    '"b"',
  ]);
});

Deno.test("JsonRows does not take the second byte of a character for a backslash", () => {
  const bytes = Buffer.from('["\x95\\","\x95\x95"]', "latin1");
  assertEquals(read(bytes, { encoding: "shift_jis" }), ['"表"', '"封"']);
});

Deno.test("JsonRows reads the array at records_at, and names a document without it", () => {
  const document = JSON.stringify(
    {
      items: [0],
      x: { data: { items: [0] } },
      data: { k: "items", items },
      z: [0],
    },
    null,
    1,
  );
  assertEquals(
    read(`{"data":{"items":7}}\n${document}{"d\\u0061ta":{"items":[]}}`, {
      records_at: "data.items",
    }),
    ['line 1 has no array at "data.items" ("records_at")', ...texts],
  );
  assertEquals(
    read('{"a":[{"n":1},{"n\n{"a":[{"n":2}]}', { records_at: "a" }),
    [
      '{"n":1}',
      "line 1 is not JSON",
      '{"n":2}',
    ],
  );
});

Deno.test("JsonRows goes on after a broken value, and passes on none of its parts", () => {
  for (const bad of ['{"a":"x', '{"a":1,', "oops", '{"a":[1}', '{"a":Nan}']) {
    assertEquals(read(`{}\n${bad}\n{"b":2}\n`), [
      "{}",
      "line 2 is not JSON",
      '{"b":2}',
    ]);
  }
  assertEquals(read(indented.replace('é ]"', "é")), [
    "line 2 is not JSON",
    texts[1],
  ]);
});

Deno.test("JsonRows reports an array that is cut at any byte", () => {
  const whole = `[${texts},125]`;
  for (let cut = 1; cut < whole.length; cut++) {
    const rows = read(whole.slice(0, cut));
    assertEquals(rows.pop(), "line 1 is cut");
    assertEquals(rows, texts.slice(0, rows.length));
  }
});

Deno.test("JsonRows limits a record, but not an array", () => {
  const array = JSON.stringify(Array(9).fill("x".repeat(lineBytesMax / 8)));
  const document = Buffer.from(`{"a":${array}}{"a":[]}`);
  assertEquals(rowsOf("json", document, { records_at: "a" }).length, 9);
  const [large, next] = rowsOf("json", document);
  assertMatch(large!.fault!, /at most 8388608 bytes.*records_at/);
  assertEquals(
    [large!.payload.length, shown(next!)],
    [lineBytesMax, '{"a":[]}'],
  );
});
