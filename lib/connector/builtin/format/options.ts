/** The options of connectors that read or write JSON lines, CSV and text. */
import {
  choice,
  flag,
  type group,
  integer,
  list,
  optional,
  text,
  type ValueOf,
} from "../../option.ts";

export const formats = ["jsonl", "csv", "text"] as const;
export type Format = typeof formats[number];

export const mediaTypes: Readonly<Record<Format, string>> = {
  jsonl: "application/x-ndjson",
  csv: "text/csv",
  text: "text/plain",
};

const delimiter = text(
  "must be one character other than a quote or a line end",
  (text) => /^[^"\r\n]$/.test(text),
);

export const readFields = {
  encoding: optional(text(
    'must be an encoding such as "utf-8", "utf-16le", "windows-1252" or "shift_jis"',
    isEncoding,
  )),
  skip_lines: optional(integer(0, 1_000), 0),
  delimiter: optional(delimiter),
  columns: optional(list(text())),
  record_type: optional(text(), ""),
};

export type ReadOptions = ValueOf<ReturnType<typeof group<typeof readFields>>>;

export const writeFields = {
  encoding: optional(choice("utf-8", "utf-8-bom"), "utf-8"),
  delimiter: optional(delimiter, ","),
  columns: optional(list(text())),
  escape_formulas: optional(flag, true),
};

export type WriteOptions = ValueOf<
  ReturnType<typeof group<typeof writeFields>>
>;

export function columnsConflict(
  { format, columns }: WriteOptions & { readonly format: string },
): string | undefined {
  if ((format === "csv") === (columns !== undefined)) return undefined;
  return format === "csv"
    ? 'needs "columns" for the format csv'
    : `has "columns", which need the format csv, found "${format}"`;
}

export function isEncoding(label: string): boolean {
  try {
    return new TextDecoder(label).encoding !== "";
  } catch {
    return false;
  }
}

/** The format that a file's name stands for. `a.csv.1` and `a.csv.gz` are CSV too. */
export function formatOfName(name: string): Format {
  if (/\.[ct]sv([.-][\d_-]+)?(\.gz)?$/i.test(name)) return "csv";
  return /\.(jsonl?|ndjson)([.-][\d_-]+)?(\.gz)?$/i.test(name)
    ? "jsonl"
    : "text";
}

export function extensionOf(format: Format, gzip: boolean): string {
  return `.${format === "text" ? "txt" : format}${gzip ? ".gz" : ""}`;
}
