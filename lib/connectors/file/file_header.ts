/** Reads the header of a CSV or TSV file, and compares it with the columns of the sink that appends to it. */
import { quote } from "../../base/errors.ts";
import { sameBytes } from "../../base/same_bytes.ts";
import { CsvFields } from "../shared/formats/csv_fields.ts";
import { unguarded } from "../shared/formats/csv_writer.ts";
import { readChunkBytes } from "../shared/formats/limits.ts";
import { RowList } from "../shared/formats/row_list.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import type { Header } from "../shared/formats/row_writer.ts";

/** The columns and the delimiter of a file with this start. Undefined if it has no whole row. */
export function layoutOf(
  start: Uint8Array,
  delimiter: string | undefined,
): Omit<Header, "head"> | undefined {
  const dialect = { delimiter, isSpaced: false };
  const row = new CsvFields(dialect, "quote");
  const text = new TextDecoder().decode(start);
  const isWhole = text !== "" && text.split(/\r?\n/).some((line) => {
    row.add(line);
    return row.endLine("\n");
  });
  const columns = row.values.map(unguarded);
  return isWhole ? { columns, delimiter: dialect.delimiter! } : undefined;
}

/** Says why rows with these columns do not fit the file. Another program may have written its header. */
export function headerFault(
  startOf: (length: number) => Uint8Array,
  { head, columns, delimiter }: Header,
): string | undefined {
  const start = startOf(head.length);
  if (start.length === 0 || sameBytes(start, head)) return undefined;
  const bytes = startOf(readChunkBytes);
  const rows = new RowList();
  const numbers = columns.map((_, at) => `${at}`);
  const options = { skip_lines: 0, delimiter, columns: numbers };
  const reader = new RowReader("csv", options, rows);
  reader.push(bytes);
  reader.finish();
  const decoder = new TextDecoder();
  const [first] = rows.take();
  if (first && first.fault === undefined) {
    const names: string[] = JSON.parse(decoder.decode(first.payload));
    const isSame = (name: string, at: number): boolean =>
      names[at]!.trim().toLowerCase() === name.trim().toLowerCase();
    if (columns.every(isSame)) return;
  }
  const [found, wanted] = [bytes, head].map((each) =>
    quote(decoder.decode(each).split(/[\r\n]/, 1)[0])
  );
  return `its header is ${found}, but "columns" needs ${wanted}; ` +
    'move the file away, or set another "path"';
}
