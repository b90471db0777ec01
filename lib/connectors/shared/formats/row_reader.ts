/** Reads the rows of one file, object or request, from its start or from a position in it. */
import { hasBackslashes } from "./csv_escape.ts";
import { delimiterBelow, titleLines } from "./csv_title.ts";
import { binaryFault } from "./encoding.ts";
import { FirstRows } from "./first_rows.ts";
import {
  DamagedFile,
  type Format,
  type InputFormat,
  type ReadOptions,
} from "./format.ts";
import {
  formatOfContent,
  hasCsv,
  hasJsonLines,
  hasUnicodeTable,
} from "./format_probe.ts";
import { JsonOutline } from "./json_outline.ts";
import { JsonRows } from "./json_rows.ts";
import { readChunkBytes, typeSampleBytes } from "./limits.ts";
import type { LineParser } from "./line.ts";
import { LineRows } from "./line_rows.ts";
import {
  beginning,
  type FormatReader,
  type OpenQuote,
  type RowOutput,
  type Start,
} from "./row.ts";
import { warnOfTitle } from "./table_warnings.ts";
import { titleIn } from "./title_skip.ts";
import { guess, ofSource } from "../../../base/problem.ts";

export class RowReader {
  /** The first chunk must have this many bytes, or the whole input, so that all rows get the same types. */
  readonly firstBytesMin: number;
  #rows: FormatReader;
  /** Returns the reader for an input with these first bytes. */
  #probe: ((start: Uint8Array) => FormatReader) | undefined;
  #first: FirstRows | undefined;
  readonly #encoding: string | undefined;
  readonly #parser: LineParser | undefined;

  /** With `records_at`, any input is read as `json`. A parser in place of a format gets the lines. */
  constructor(
    format: InputFormat | LineParser,
    options: ReadOptions,
    out: RowOutput,
    from: Start = beginning,
  ) {
    this.#encoding = options.encoding;
    this.#parser = typeof format === "string" ? undefined : format;
    const named = options.records_at === undefined ? format : "json";
    const mayBeTable = typeof named === "string" &&
      (/[ct]sv|json/.test(named) || options.format === "auto");
    if (out.sample && mayBeTable) {
      const readerFor = (rows: RowOutput) =>
        new RowReader(format, options, rows);
      this.#first = new FirstRows(readerFor, out.sample);
    }
    // The lines of a slow pipe must not wait for a sample.
    this.firstBytesMin = this.#first && options.format !== "jsonl"
      ? typeSampleBytes
      : 0;
    this.#rows = named === "json"
      ? new JsonRows(options, out, from)
      : new LineRows(this.#parser ?? "text", options, out, from);
    if (typeof named !== "string") return;
    this.#probe = (start) => {
      const found = options.format === "auto" && !options.records_at
        ? formatOfContent(start, named, options)
        : named;
      if (found.startsWith("json")) {
        if (!out.json?.()) this.#first = undefined;
        else if (this.#first) this.#first.isJson = true;
      }
      return readerOf(found, start, options, out, from);
    };
  }

  /** The position of the byte that `push` expects next. After a stray quote in CSV, it goes back. */
  get nextByte(): number {
    return Math.min(this.#rows.nextByte, this.#first?.nextByte ?? Infinity);
  }

  /** The earliest position that `nextByte` can go back to. */
  get keptByte(): number {
    return Math.min(this.nextByte, this.#rows.keptByte ?? Infinity);
  }

  get openQuote(): OpenQuote | undefined {
    return this.#rows.openQuote;
  }

  get hasUnfinishedRow(): boolean {
    return this.#rows.hasUnfinishedRow;
  }

  /** Throws DamagedFile if these first bytes are those of a binary file. */
  requireText(start: Uint8Array): void {
    if (this.#parser?.knows?.(start)) return;
    const fault = binaryFault(start, this.#encoding);
    if (fault !== undefined) throw new DamagedFile(fault);
  }

  /** Reads some of the bytes: `nextByte` says how many. The caller may then reuse their memory. */
  push(bytes: Uint8Array): void {
    const start = this.nextByte, chunk = bytes.subarray(0, readChunkBytes);
    this.#rows = this.#probe?.(chunk) ?? this.#rows;
    this.#probe = undefined;
    this.#first?.push(bytes, start);
    if (start >= this.#rows.nextByte) this.#rows.push(chunk);
  }

  /** Reads a chunk whose first byte has the position `start`. At each step, the output may be full. */
  *steps(chunk: Uint8Array, start: number): Generator<void> {
    while (this.nextByte >= start && this.nextByte < start + chunk.length) {
      yield this.push(chunk.subarray(this.nextByte - start));
    }
  }

  /** Reads and finishes a whole input that is in memory. At each step, the output may be full. */
  *whole(bytes: Uint8Array): Generator<void> {
    do {
      yield* this.steps(bytes, 0);
      yield this.finish();
    } while (this.nextByte < bytes.length);
  }

  /** Takes the open quote for a stray one. The lines after it must come again. */
  dropQuote(): void {
    this.#rows.dropQuote?.();
  }

  /**
   * Ends the rows that wait for a line end, a closing quote or a closing bracket. If `nextByte` goes back,
   * the rest must come again, and then another `finish`.
   */
  finish(): void {
    this.#rows.finish();
  }
}

function readerOf(
  format: InputFormat,
  start: Uint8Array,
  options: ReadOptions,
  out: RowOutput,
  from: Start,
): FormatReader {
  const lines = (format: Format, given = options): FormatReader =>
    new LineRows(format, given, out, from);
  const table = (format: "csv" | "tsv", settle = (it: ReadOptions) => it) => {
    if (!out.sample && !out.hasWholeStart) {
      return lines(format, settle(options));
    }
    const given = withTitle(start, settle(options));
    const title = titleIn(format, start, given);
    if (!title) return lines(format, given);
    if (from.byte === 0) warnOfTitle(out, title.rows, title.first);
    return lines(format, settle({ ...options, skip_lines: given.titleLines! }));
  };
  switch (format) {
    case "json":
    case "json or jsonl":
      return outlined(
        format !== "json" && hasJsonLines(start, options)
          ? lines("jsonl")
          : new JsonRows(options, out, from),
        options,
        out,
      );
    case "text or tsv":
      if (!hasUnicodeTable(start, options)) return lines("text");
      // This is a guess, and a pipeline may expect either form.
      out.warn?.(
        "Text file read as a table, so its records are JSON objects",
        {},
        guess(
          ofSource("For its lines, set", "format", "text"),
          ofSource("For the table, set", "format", "tsv"),
        ),
      );
      return table("tsv");
    case "tsv or csv":
      return table(hasCsv(start, options) ? "csv" : "tsv");
    case "csv":
    case "csv of spark": {
      const isOfSpark = format !== "csv";
      return table("csv", (it) => csvOptions(start, { ...it, isOfSpark }, out));
    }
    case "tsv":
      return table("tsv");
    default:
      return lines(format === "unknown" ? "text" : format);
  }
}

/** Also makes the outline of what `rows` reads, if the output wants it. */
function outlined(
  rows: FormatReader,
  { records_at, encoding, format }: ReadOptions,
  { document }: RowOutput,
): FormatReader {
  if (!document || records_at || rows.nextByte > 0) return rows;
  const outline = new JsonOutline(encoding);
  let seen = 0;
  return {
    get nextByte() {
      return rows.nextByte;
    },
    get hasUnfinishedRow() {
      return rows.hasUnfinishedRow;
    },
    push(bytes) {
      // The outline runs ahead, so it knows if a second value follows.
      const unseen = bytes.subarray(seen - rows.nextByte);
      seen += unseen.length;
      outline.push(unseen);
      if (outline.isComplete) document(outline, format === "auto");
      rows.push(bytes);
    },
    finish: () => rows.finish(),
  };
}

function withTitle(start: Uint8Array, options: ReadOptions): ReadOptions {
  if (options.columns) return options;
  return { ...options, titleLines: titleLines(start, options) };
}

/** Adds what the first bytes of a CSV file show. */
function csvOptions(
  start: Uint8Array,
  given: ReadOptions,
  out: RowOutput,
): ReadOptions {
  const delimiter = given.delimiter ??
    (given.columns ? undefined : delimiterBelow(start, given));
  const options = { ...given, delimiter };
  if (given.quote_escape || !hasBackslashes(start, options)) return options;
  if (!hasBackslashes(start, { ...options, isOfSpark: false })) {
    out.warn?.(
      "Doubled backslashes read as one, because the name of the file suggests the format of Spark",
      {},
      guess(
        ofSource("To keep both, set", "quote_escape", "quote"),
        ofSource("Otherwise set", "quote_escape", "backslash"),
      ),
    );
  }
  return { ...options, quote_escape: "backslash" };
}
