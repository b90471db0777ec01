import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { seededRandom } from "../../../lib/base/random.ts";
import { fileSource } from "../../../lib/connector/builtin/file/definition.ts";
import type { Position } from "../../../lib/formats/line_splitter.ts";
import type { Format } from "../../../lib/formats/format.ts";
import type { Row } from "../../../lib/formats/row.ts";
import { RowReader } from "../../../lib/formats/row_reader.ts";
import { csvRowLinesMax, lineBytesMax } from "../../../lib/connector/limits.ts";
import { bytesOf, optionsOf, textOf } from "../../connectors/direct_stage.ts";

function readerOf(format: Format, given = {}, from?: Position): RowReader {
  return new RowReader(
    format,
    optionsOf(fileSource, { path: "a", ...given }),
    from,
  );
}

function rowsOf(reader: RowReader, bytes: Uint8Array, step = 65_536): Row[] {
  const rows: Row[] = [];
  for (let at = 0; at < bytes.length; at = reader.nextByte) {
    rows.push(...reader.push(bytes.subarray(at, at + step)));
  }
  return [...rows, ...reader.finish()];
}

const shown = ({ fault, payload }: Row): string => fault ?? textOf(payload);

function read(
  format: Format,
  input: string | Uint8Array,
  given = {},
): string[] {
  const bytes = typeof input === "string" ? bytesOf(input) : input;
  return rowsOf(readerOf(format, given), bytes).map(shown);
}

Deno.test("RowReader reads one table in the forms that people save", () => {
  const plain = "id,name\n1,Zoë\n";
  const forms: [string | Uint8Array, object?][] = [
    [plain],
    ['\ufeff"id";"name"\r\n"1";"Zoë"'],
    ["id\tname\r1\tZoë\r"],
    ["sep=:\nid:name\n1:Zoë\n"],
    ["\nid,name,,\n,,,\n\n1,Zoë,,\n"],
    ["id, name\n1, Zoë\n"],
    [`Report\n${plain}`, { skip_lines: 1 }],
    ["1|Zoë\n", { columns: ["id", "name"], delimiter: "|" }],
    [Buffer.from(plain, "latin1"), { encoding: "windows-1252" }],
    [Buffer.from(plain, "utf16le")],
    [Buffer.from(`\ufeff${plain}`, "utf16le").swap16(), { encoding: "latin1" }],
  ];
  for (const [input, given] of forms) {
    assertEquals(read("csv", input, given), ['{"id":"1","name":"Zoë"}']);
  }
});

Deno.test("RowReader keeps quotes, line ends and repeated names of CSV", () => {
  assertEquals(read("csv", ',a,a\n0,"x,""y""\r\n\nz",5" disk\n'), [
    JSON.stringify({ column_1: "0", a: 'x,"y"\r\n\nz', a_3: '5" disk' }),
  ]);
});

Deno.test("RowReader loses only the line with a stray quote", () => {
  assertEquals(read("csv", 'a\n"1\n2\n"3"\n"4"x\n"5\n6'), [
    "line 2 has a quote that is not closed",
    '{"a":"2"}',
    '{"a":"3"}',
    'line 5 has "x" after a closing quote',
    "line 6 has a quote that is not closed",
    '{"a":"6"}',
  ]);
  const endless = bytesOf(`a\n"${"1\n".repeat(csvRowLinesMax)}`);
  assertEquals(readerOf("csv").push(endless).length, csvRowLinesMax);
});

Deno.test("RowReader takes neither a title nor a row for the header", () => {
  assertMatch(
    read("csv", "Report,\nid,name\n")[0]!,
    /field 2 without a name.*skip_lines/,
  );
  assertMatch(read("csv", "a,b\n1\n")[0]!, /line 2 has only 1 of the 2 fields/);
  assertMatch(
    read("csv", Buffer.from("é\n1\n", "latin1"))[1]!,
    /line 2 follows a header that is not valid utf-8/,
  );
});

Deno.test("RowReader goes on after bad JSON, bad bytes and a line that is too long", () => {
  const text = `{\n"é"\n${
    "1".repeat(lineBytesMax + 1)
  }\n\n12345678901234567890`;
  const [json, ...others] = read("jsonl", Buffer.from(text, "latin1"));
  assertMatch(json!, /^line 1 is not JSON/);
  assertEquals(others, [
    'line 2 is not valid utf-8; set "encoding"',
    "line 3 must have at most 8388608 bytes, found 8388609",
    "12345678901234567890",
  ]);
});

Deno.test("RowReader gives the same rows for any chunks, and from any row on", () => {
  const pieces = [
    "1",
    "é",
    "\u0a0d",
    "😀",
    ",",
    ",",
    '"',
    " ",
    "\n",
    "\n",
    "\r",
  ];
  for (let seed = 0; seed < 300; seed++) {
    const random = seededRandom(seed);
    const pick = <T>(items: readonly T[]): T =>
      items[Math.floor(random() * items.length)]!;
    const text = Array.from({ length: 40 }, () => pick(pieces)).join("");
    const bytes = Buffer.from(
      `\ufeff${pick(["", "a,b\n"])}${text}`,
      pick(["utf8", "utf16le"] as const),
    );
    const format = pick(["csv", "csv", "jsonl", "text"] as const);
    const given = { skip_lines: pick([0, 0, 2]) };
    const all = rowsOf(readerOf(format, given), bytes);
    for (let at = 0; at <= all.length; at++) {
      const reader = readerOf(format, given, all[at - 1]?.end);
      assertEquals(
        rowsOf(reader, bytes, pick([1, 3, 7, 500])).map(shown),
        all.slice(at).map(shown),
        `SEED ${seed}`,
      );
    }
  }
});
