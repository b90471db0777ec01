import { assertEquals } from "@std/assert";
import {
  writeArray,
  writeCopyLine,
} from "../../../../../../lib/connector/builtin/postgres/mirror/cell_texts.ts";
import { ByteWriter } from "../../../../../../lib/data/byte_writer.ts";
import { rowsOf } from "../../../../../fixtures/table_rows.ts";

Deno.test("writeArray() and writeCopyLine() escape a value as the server reads it", () => {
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
    const { batch, reader } = rowsOf(
      `{"op":"insert","after":{"id":1,"é\\"":${text},"doc":${doc}}}`,
    );
    reader.read(0);
    const rows = { cells: reader.after, width: 0 }, out = new ByteWriter();
    writeCopyLine(out, batch, reader.after, [1, 2], reader.isJson);
    for (const n of [1, 2]) writeArray(out, batch, rows, [0], n, n === 2);
    assertEquals(new TextDecoder().decode(out.written), line! + arrays);
  }
});
