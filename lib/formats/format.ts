/** The formats of files, objects and requests, with their names and their options. */

export const formats = ["jsonl", "csv", "text"] as const;
export type Format = typeof formats[number];

export interface ReadOptions {
  /** A byte order mark overrides it. @default UTF-8 or UTF-16, by the first bytes */
  readonly encoding?: string | undefined;
  readonly skip_lines: number;
  /** For CSV. @default by the header */
  readonly delimiter?: string | undefined;
  /** For CSV without a header. */
  readonly columns?: readonly string[] | undefined;
}

/** All options but `encoding` are for CSV, which needs `columns`. */
export interface WriteOptions {
  readonly encoding: "utf-8" | "utf-8-bom";
  readonly delimiter: string;
  readonly columns?: readonly string[] | undefined;
  readonly escape_formulas: boolean;
}

/** The type of a record that holds a line which could not be read. `metadata.error` says why. */
export const unreadableType = "conveyor.unreadable";

/** The rest of a file can never be read. */
export class DamagedFile extends Error {}

export const mediaTypes: Readonly<Record<Format, string>> = {
  jsonl: "application/x-ndjson",
  csv: "text/csv",
  text: "text/plain",
};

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
