import { assert, assertEquals } from "@std/assert";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { writeUsualRow } from "../../../../../lib/connectors/shared/formats/csv_row.ts";

const names = new ByteWriter().text('"a":""b":"');

function jsonOf(line: string): unknown {
  const { view, length } = new ByteWriter().text(line);
  const out = new ByteWriter();
  const form = {
    delimiter: 0x3b,
    isSpaced: false,
    required: 2,
    members: names.view,
    columns: [0, 5].map((from) => ({ from, to: from + 5, isNamed: true })),
  };
  assert(writeUsualRow({ view, start: 0, end: length }, form, out));
  return JSON.parse(new TextDecoder().decode(out.written));
}

Deno.test("writeUsualRow() keeps each character at each place of a value", () => {
  const ascii = Array.from({ length: 128 }, (_, n) => String.fromCharCode(n));
  for (const char of [...ascii, "¢", "»", "ܢ", "😀"]) {
    for (let at = 1; at < 10; at++) {
      const value = "é".repeat(at >> 3) + "x".repeat(at) + char +
        "yz".repeat(at % 3);
      const quoted = `"${value.replaceAll('"', '""')}"`;
      const plain = char === ";" ? quoted : value;
      assertEquals(jsonOf(`${plain};${quoted}`), { a: value, b: value });
      assertEquals(jsonOf(`${quoted};${plain}`), { a: value, b: value });
    }
  }
});
