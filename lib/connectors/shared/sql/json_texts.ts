/**
 * Moves a snapshot's values between JSON and text as a cast does. Otherwise the JSON "1" would equal 1 in a column
 * of text, and the documents of MariaDB and SQLite, which are texts, would be strings in a column of JSON.
 */
import { textIn } from "../../../../proto/text_cache.ts";
import type { DataType } from "../column_types/data_type.ts";
import { char } from "./cells.ts";
import { announcedFor } from "./column_types.ts";
import type { Rows } from "./rows.ts";
import { type Column, isJsonColumn } from "./table.ts";

export function castJsonTexts(rows: Rows, atSource: DataType): void {
  for (const column of rows.table.columns) {
    const { kind } = announcedFor(atSource, column, rows.table);
    const cast = kind === "json" && column.isText
      ? JSON.stringify
      : kind === "string" && isJsonColumn(column) && documentIn;
    if (isJsonColumn(column)) rows.warnings.delete(column);
    if (cast) castStrings(rows, column, cast);
  }
}

/** For other sources. A column of text, such as one of CSV, can hold an object or an array only as its text. */
export function castDocuments(rows: Rows, atSource: DataType): void {
  for (const column of rows.warnings.keys().filter(isJsonColumn)) {
    if (announcedFor(atSource, column, rows.table).kind !== "string") continue;
    rows.warnings.delete(column);
    castStrings(
      rows,
      column,
      (json) => /^"[[{]/.test(json) ? documentIn(json) : json,
    );
  }
}

function castStrings(
  { cells, accepted }: Rows,
  column: Column,
  cast: (json: string) => string,
): void {
  for (const i of accepted) {
    if (cells.firstByte(column, i) !== char.quote) continue;
    const cell = cells.cell(column, i), end = cells.ranges[cell + 1]!;
    const { bytes } = end < 0 ? cells.made : cells.batch;
    const json = textIn(bytes, cells.ranges[cell]!, Math.abs(end));
    cells.setJson(column, i, cast(json));
  }
}

/** A text that is no JSON stays a string. The space keeps a null of JSON from being NULL. */
function documentIn(json: string): string {
  const text: string = JSON.parse(json);
  try {
    JSON.parse(text);
    return text.replace(/[\t\n\r]/g, " ").replace(/^null/, " null");
  } catch {
    return json;
  }
}
