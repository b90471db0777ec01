/**
 * Finds the title above the header of CSV by the rule for a sheet. It only skips lines that make the file
 * unreadable otherwise.
 *
 *   Sales in May      Sales in May,,      Full Name
 *   id,amount         id,city,amount      Smith, John       one column whose cells lack their quotes
 *   1,20              a,Rome,x            Doe, Jane
 *   skipped           skipped             unreadable
 */
import { CsvFields } from "./csv_fields.ts";
import { delimiterOf } from "./csv_title.ts";
import { isBelowTitles } from "./excel/sheet_header.ts";
import type { SheetRow } from "./excel/sheet_rows.ts";
import type { ReadOptions } from "./format.ts";
import { csvTitleLines } from "./limits.ts";
import { LineRows } from "./line_rows.ts";
import { LineSplitter } from "./line_splitter.ts";
import { beginning } from "./row.ts";
import { RowList } from "./row_list.ts";
import { isValue } from "./table_warnings.ts";

export interface Title {
  /** Without blank lines. */
  readonly rows: number;
  /** The text of its first cell. */
  readonly first: string;
}

/** Undefined unless the lines that `options.titleLines` counts are a title. */
export function titleIn(
  format: "csv" | "tsv",
  start: Uint8Array,
  options: ReadOptions,
): Title | undefined {
  const { titleLines, skip_lines, encoding } = options;
  if (!titleLines || skip_lines > 0) return undefined;
  const lines: string[] = [];
  new LineSplitter(
    encoding,
    (line) => lines.push(line.toString()) < titleLines + csvTitleLines,
  ).push(start, true);
  const delimiter = options.delimiter ??
    (format === "tsv" ? "\t" : delimiterOf(lines[titleLines]!));
  const rows = lines.map((text, at) => rowOf(text, at + 1, delimiter))
    .filter(({ cells }) => cells.length > 0);
  const at = rows.findIndex(({ number }) => number > titleLines);
  if (at < 1 || !isBelowTitles(rows, at)) return undefined;
  const isAlone = at === titleLines && !lines[0]!.includes(delimiter);
  const mayBeColumn = isAlone && (lines[at]!.includes(`${delimiter} `) ||
    /^[a-z]\w*$/.test(lines[0]!) && !rows.slice(at + 1).some(hasValue));
  if (mayBeColumn || !isRefused(format, start, options, rows[at]!.number)) {
    return undefined;
  }
  return { rows: at, first: JSON.parse(rows[0]!.cells[0]!.json) };
}

function rowOf(text: string, number: number, delimiter: string): SheetRow {
  const fields = new CsvFields({ delimiter, isSpaced: false }, "quote");
  fields.add(text);
  fields.endLine("");
  const cells = fields.values.flatMap((field, column) => {
    const cell = field.trim(), json = JSON.stringify(cell);
    return cell ? [{ column, json, isText: !isValue(cell) }] : [];
  });
  return { number, cells };
}

function hasValue({ cells }: SheetRow): boolean {
  return cells.some(({ isText }) => !isText);
}

/** True if this line is unreadable when the first line is the header. */
function isRefused(
  format: "csv" | "tsv",
  start: Uint8Array,
  options: ReadOptions,
  line: number,
): boolean {
  const list = new RowList();
  const reader = new LineRows(format, options, list, beginning);
  reader.push(start);
  reader.finish();
  return list.take().some(({ end, fault }) => end.line === line && !!fault);
}
