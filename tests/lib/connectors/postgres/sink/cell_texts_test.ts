import { assert, assertEquals } from "@std/assert";
import {
  copyPieces,
  writeArray,
} from "../../../../../lib/connectors/postgres/sink/cell_texts.ts";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { rowsOf } from "../../../../fixtures/drivers/table_rows.ts";

Deno.test("writeArray() and copyPieces() escape a value as the server reads it", () => {
  for (
    const [text, doc, line, arrays] of [
      ['"NULL"', "null", "NULL\t\\N\n", '{"NULL"}{NULL}'],
      [
        '"a\\\\n\\""',
        '"\\n"',
        'a\\\\n\\"\t"\\\\n"\n',
        '{"a\\\\n\\""}{"\\"\\\\n\\""}',
      ],
      ['"long\\ttab"', "[\t]", "long\\ttab\t[\\t]\n", '{"long\ttab"}{"[\t]"}'],
      ['"\\u0001\\n"', "1", "\x01\\n\t1\n", '{"\x01\n"}{"1"}'],
    ]
  ) {
    const { batch, reader } = rowOf(text!, doc!);
    const rows = { cells: reader.after, width: 0 }, out = new ByteWriter();
    for (const piece of piecesOf(text!, doc!, 1, 1_000)) out.raw(piece);
    for (const n of [1, 2]) writeArray(out, batch, rows, [0], n, n === 2);
    assertEquals(new TextDecoder().decode(out.written), line! + arrays);
  }
});

Deno.test("copyPieces() slices a large value between its characters", () => {
  const text = '"\ufeffé\\u0001\\ud83d\\uDE00\\\\ude00😀\\n\ufeff\\u0002\\\\"';
  const read = "\ufeffé\x01😀\\\\ude00😀\\n\ufeff\x02\\\\";
  for (const [doc, line] of [['["é\\n"]', '["é\\\\n"]'], ["null", "\\N"]]) {
    for (let size = 1; size < 70; size++) {
      const out = new ByteWriter();
      for (const piece of piecesOf(text, doc!, 3, size)) {
        assert(piece.length < 2 * size + 32);
        out.raw(piece);
      }
      const lines = `${read}\t${line}\n`.repeat(3);
      assertEquals(out.written, new TextEncoder().encode(lines));
    }
  }
});

function rowOf(text: string, doc: string): ReturnType<typeof rowsOf> {
  const rows = rowsOf(
    `{"op":"insert","after":{"id":1,"é\\"":${text},"doc":${doc}}}`,
  );
  rows.reader.read(0);
  return rows;
}

/** The data of COPY for a row that is repeated. */
function piecesOf(text: string, doc: string, count: number, size: number) {
  const { batch: source, reader: { after: cells, isJson } } = rowOf(text, doc);
  const row = { source, cells, columns: [1, 2], isJson };
  return copyPieces(row, () => count-- > 0, size);
}
