/** Compares the header of a CSV or TSV file with the columns of the sink that appends to it. */
import { quote } from "../../../base/errors.ts";
import { sameBytes } from "../../../base/same_bytes.ts";
import { readChunkBytes } from "../../../formats/limits.ts";
import { RowList } from "../../../formats/row_list.ts";
import { RowReader } from "../../../formats/row_reader.ts";

export interface Header {
  /** The header as the sink writes it. */
  readonly head: Uint8Array;
  readonly columns: readonly string[];
  readonly delimiter: string;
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
      names[at]!.trim().toLowerCase() === name.toLowerCase();
    if (columns.every(isSame)) return;
  }
  const [found, wanted] = [bytes, head].map((each) =>
    quote(decoder.decode(each).split(/[\r\n]/, 1)[0])
  );
  return `its header is ${found}, but "columns" needs ${wanted}; ` +
    'move the file away, or set another "path"';
}
