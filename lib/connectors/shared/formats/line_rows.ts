/**
 * Reads the formats that are made of lines. To continue in the middle, it first reads the start
 * again, which has the byte order mark and the header.
 */
import { optionText } from "../../../base/option_words.ts";
import { syntaxFault } from "../../../core/records/json/json_reader.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../../core/records/json/json_scan.ts";
import { layoutDocumentBytesMax } from "../../../core/records/limits.ts";
import { CsvParser } from "./csv_parser.ts";
import type { Format, ReadOptions } from "./format.ts";
import { isTooDeep } from "./json_depth.ts";
import { withQuotedNonFinite } from "./json_non_finite.ts";
import { jsonDepthMax } from "./limits.ts";
import type { Line, LineParser, Refuse } from "./line.ts";
import { LineSplitter } from "./line_splitter.ts";
import type {
  FormatReader,
  OpenQuote,
  Position,
  RowOutput,
  Start,
} from "./row.ts";
import { trimmedEnd, trimmedStart } from "./white_space.ts";

const lateRest =
  'is the rest of a line that was read while its writer paused; raise "last_line_after"';

export class LineRows implements FormatReader {
  readonly #splitter: LineSplitter;
  readonly #parser: LineParser;
  readonly #from: Start;
  /** The position after a line that was taken without its line end, or -1. */
  #cutByte: number;
  /** The position from which the parser wants the lines again. */
  #back: Position | void = undefined;

  constructor(
    format: Format | LineParser,
    options: ReadOptions,
    out: RowOutput,
    from: Start,
  ) {
    const refuse: Refuse = (line, fault, raw = line.raw) => {
      // An unreadable header was passed on before.
      if (line.byte <= from.byte) return;
      out.payload.range(raw.view, raw.start, raw.end);
      out.endRow(line, `line ${line.line} ${fault}`);
    };
    const parser = this.#parser = typeof format === "string"
      ? parsers[format](out, refuse, options, from)
      : format;
    const isNeeded = (start: number, line: number): boolean =>
      (start >= from.byte || !!parser.needsHeader) && line > options.skip_lines;
    const take = (line: Line): boolean => {
      if (this.#back) return false;
      if (line.start <= this.#cutByte && line.byte > this.#cutByte) {
        this.#addRest(line, refuse);
      } else if (isNeeded(line.byte - 1, line.line)) {
        this.#back = parser.add(line);
      } else parser.addEarlier?.(line);
      return !out.isFull && !this.#back;
    };
    const takeLong = parser.addLong && ((text: string): void => {
      const { lineStart, lineCount } = this.#splitter;
      if (lineStart > this.#cutByte && isNeeded(lineStart, lineCount + 1)) {
        parser.addLong!(text);
      }
    });
    this.#splitter = new LineSplitter(options.encoding, take, takeLong);
    this.#from = from;
    this.#cutByte = from.isInLine ? from.byte : -1;
  }

  get nextByte(): number {
    return this.#splitter.nextByte;
  }

  get hasUnfinishedRow(): boolean {
    return this.#splitter.hasUnfinishedLine || !!this.#parser.hasUnfinishedRow;
  }

  get keptByte(): number {
    return this.openQuote?.start ??
      (this.#parser.addLong ? this.#splitter.lineStart : this.nextByte);
  }

  get openQuote(): OpenQuote | undefined {
    return this.#parser.openQuote;
  }

  push(bytes: Uint8Array): void {
    const splitter = this.#splitter;
    splitter.push(bytes, false);
    this.#goBack();
    const knowsForm = splitter.lineCount > 0 && !this.#parser.needsHeader;
    if (knowsForm && this.nextByte < this.#from.byte) splitter.jump(this.#from);
  }

  dropQuote(): void {
    this.#back = this.#parser.finish?.();
    this.#goBack();
  }

  finish(): void {
    const hadLine = this.#splitter.hasUnfinishedLine, end = this.nextByte;
    this.#splitter.push(new Uint8Array(0), true);
    if (this.#back) this.#goBack();
    else this.dropQuote();
    if (hadLine && this.#splitter.lastEnding === "" && this.nextByte === end) {
      this.#cutByte = end;
    }
  }

  #goBack(): void {
    if (this.#back) this.#splitter.jump(this.#back);
    this.#back = undefined;
  }

  /** A line end that comes late is no row. More text means that half a row was passed on. */
  #addRest(line: Line, refuse: Refuse): void {
    const { start, raw } = line;
    if (start + raw.end - raw.start > this.#cutByte) refuse(line, lateRest);
  }
}

const parsers: Record<
  Format,
  (
    out: RowOutput,
    refuse: Refuse,
    options: ReadOptions,
    from: Start,
  ) => LineParser
> = {
  csv: (...given) => new CsvParser("csv", ...given),
  tsv: (...given) => new CsvParser("tsv", ...given),
  jsonl: (out, refuse) => {
    const parts = new JsonParts();
    return { add: (line) => addJson(line, out, refuse, parts) };
  },
  text: (out, refuse) => ({ add: (line) => addText(line, out, refuse) }),
};

function addText(line: Line, out: RowOutput, refuse: Refuse): void {
  const { text, fault } = line;
  if (fault !== undefined) return refuse(line, fault);
  out.payload.range(text.view, text.start, text.end);
  out.endRow(line);
}

function addJson(
  line: Line,
  out: RowOutput,
  refuse: Refuse,
  parts: JsonParts,
): void {
  const { text, fault } = line;
  if (fault !== undefined) return refuse(line, fault);
  const start = trimmedStart(text.view, text.start, text.end);
  const end = trimmedEnd(text.view, start, text.end);
  if (start === end) return;
  if (isTooDeep(text.view, start, end)) {
    return refuse(line, `must have at most ${jsonDepthMax} levels`);
  }
  const { payload } = out, rowStart = payload.length;
  const { view, length } = payload.range(text.view, start, end);
  // The positions of a huge row would stay in memory.
  const members = end - start <= layoutDocumentBytesMax ? parts : undefined;
  const flags = scanJson(view, rowStart, length, members);
  if (flags === 0) {
    payload.length = rowStart;
    const mended = withQuotedNonFinite(line.toString().trim());
    if (mended) {
      payload.raw(mended.written);
      return out.endRow(line);
    }
    return refuse(line, jsonFault(line.toString().trim()));
  }
  out.endRow(
    line,
    undefined,
    undefined,
    flags & JsonFlag.Object ? members : undefined,
  );
}

function jsonFault(text: string): string {
  const isOfDocument = /^[[\]]|^[{}]$|,$/.test(text);
  const format = optionText("source", "format", "json");
  const hint = isOfDocument
    ? `; for an array or for indented JSON, set ${format}`
    : "";
  return `is not JSON: ${syntaxFault(text)}${hint}`.toWellFormed();
}
