/** The formats of files, objects and requests, with their names and their options. */
import util from "node:util";
import type { BinaryName } from "./binary_format.ts";
import type { QuoteEscape } from "./csv_fields.ts";
import type { GivenTypes } from "./cells/given_types.ts";

export const formats = ["jsonl", "csv", "tsv", "text"] as const;
export type Format = typeof formats[number];

/** `json` is only read, because a sink cannot append to a document. */
export const readFormats = ["json", ...formats] as const;
export type ReadFormat = typeof readFormats[number];

export interface ReadOptions {
  /** With `auto`, the first bytes override the format of the name. */
  readonly format?: string | undefined;
  /** A byte order mark overrides it. @default UTF-8 */
  readonly encoding?: string | undefined;
  readonly skip_lines: number;
  /** For CSV. @default by the header */
  readonly delimiter?: string | undefined;
  /** For CSV. @default by the rows */
  readonly quote_escape?: QuoteEscape | undefined;
  /** True if the name of a CSV file is that of a part that Spark has written. It is no option of users. */
  readonly isOfSpark?: boolean;
  /** The `skip_lines` that would pass over a title, if the start of a CSV file seems to have one. It is no option of users. */
  readonly titleLines?: number | undefined;
  /** For CSV: a row may end early. */
  readonly short_rows?: boolean | undefined;
  /** For CSV or a sheet: a header may look like a row of data. */
  readonly trust_header?: boolean | undefined;
  /** For CSV without a header. */
  readonly columns?: readonly string[] | undefined;
  /** For JSON: the names that lead to the array of records, with dots between them. */
  readonly records_at?: string | undefined;
  /** The output of a reader applies them. */
  readonly types?: GivenTypes | undefined;
  /** For a workbook: a pattern for the names of its sheets. @default the only sheet with data */
  readonly sheet?: string | undefined;
  /** For Avro: as `base64` of a schema. */
  readonly avro_base64?: boolean | undefined;
  /** For a zip: patterns for the names of its members. @default all data files */
  readonly members?: readonly string[] | undefined;
}

/** All options but `encoding` are for CSV and TSV. */
export interface WriteOptions {
  readonly encoding: "utf-8" | "utf-8-bom";
  /** @default a comma, or a tab for TSV */
  readonly delimiter?: string | undefined;
  readonly columns?: readonly string[] | undefined;
  readonly escape_formulas: boolean;
  /** True if no user has chosen the columns, so that a value without a column must not be dropped. */
  readonly refusesOthers?: boolean;
}

export function findsColumns(
  format: string,
  { columns }: Pick<WriteOptions, "columns">,
): boolean {
  return isTable(format) && columns === undefined;
}

export const compressions = ["gzip", "zstd"] as const;
export type Compression = typeof compressions[number];

/** Snappy is only for the pages of Parquet. */
export type PageCompression = Compression | "snappy";

export function compressionOfName(name: string): Compression | undefined {
  if (/\.gz$/i.test(name)) return "gzip";
  return /\.zstd?$/i.test(name) ? "zstd" : undefined;
}

/** The rest of a file can never be read. */
export class DamagedFile extends Error {}

export const mediaTypes: Readonly<Record<Format | BinaryName, string>> = {
  avro: "application/avro",
  parquet: "application/vnd.apache.parquet",
  jsonl: "application/x-ndjson",
  csv: "text/csv",
  tsv: "text/tab-separated-values",
  text: "text/plain",
};

export function isEncoding(label: string): boolean {
  try {
    return new TextDecoder(label).encoding !== "";
  } catch {
    return false;
  }
}

/** A decoder takes these labels for Windows-1252, and so would misread the bytes of UTF-8 without an error. */
const ascii = /^((us-)?ascii|ansi_x3\.4-1968)$/i;

/** The label in a header `Content-Type`. It can be unknown. */
export function charsetOf(contentType: string): string | undefined {
  if (!contentType.includes(";")) return undefined;
  try {
    const label = new util.MIMEType(contentType).params.get("charset");
    if (!label) return undefined;
    return ascii.test(label) ? "utf-8" : label;
  } catch {
    return undefined;
  }
}

export function isMemberPath(path: string): boolean {
  return !path.split(".").includes("");
}

/** The format that a file's name stands for. `a.csv.1` and `a.csv.gz` are CSV too. */
export function formatOfName(name: string): ReadFormat {
  const extension = /\.([a-z]+)([.-][\d_-]+)?$/
    .exec(name.toLowerCase().replace(/\.(gz|zstd?)$/, ""))?.[1];
  if (extension === "ndjson") return "jsonl";
  return readFormats.find((format) => format === extension) ?? "text";
}

/** The names `.json`, `.tsv`, `.txt` and those of Spark's CSV files each stand for two formats. The first bytes of the file decide. */
export type InputFormat =
  | ReadFormat
  | "json or jsonl"
  | "tsv or csv"
  | "csv of spark"
  | "text or tsv"
  | "unknown";

/** The format for an input whose options set none. */
export function inputFormat(named: ReadFormat, name: string): InputFormat {
  if (named === "text" && /\.txt$/i.test(name)) return "text or tsv";
  if (named === "csv" && sparkPart.test(name)) return "csv of spark";
  if (named === "tsv") return "tsv or csv";
  return named === "json" ? "json or jsonl" : named;
}

/** Such as `part-00000-3f2b9c1e-7d4a-4c55-9a61-0e8f5b7c2d10-c000.csv`. */
const sparkPart = /(^|\/)part-\d+-(tid-\d+-)?[\da-f]{8}-[\da-f-]{27}[^/]*$/;

/** True for the formats whose rows have columns. */
export function isTable(format: string): boolean {
  return format === "csv" || format === "tsv";
}

export function extensionOf(
  format: Format | BinaryName,
  compression?: Compression,
): string {
  const end = compression ? { gzip: ".gz", zstd: ".zst" }[compression] : "";
  return `.${format === "text" ? "txt" : format}${end}`;
}
