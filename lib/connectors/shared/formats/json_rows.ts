/**
 * Reads JSON as a stream of values, and holds one record at a time. A position does not say which
 * brackets are open there. So to continue in the middle, it scans the input from the start.
 */
import { Buffer } from "node:buffer";
import { optionText } from "../../../base/option_words.ts";
import { decoderFor } from "../../../base/typed_text.ts";
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { syntaxFault } from "../../../core/records/json/json_reader.ts";
import { JsonFlag, scanJson } from "../../../core/records/json/json_scan.ts";
import { encodingFault } from "./encoding.ts";
import type { ReadOptions } from "./format.ts";
import { withQuotedNonFinite } from "./json_non_finite.ts";
import { JsonSplitter, type Pieces } from "./json_splitter.ts";
import { lineBytesMax } from "./limits.ts";
import { bytesIn } from "./line.ts";
import type { ByteRange, FormatReader, Position, RowOutput } from "./row.ts";

const none: Uint8Array = new Uint8Array(0);
const nothing = viewOf(none);

export class JsonRows implements FormatReader, Pieces {
  readonly #options: ReadOptions;
  readonly #out: RowOutput;
  readonly #fromByte: number;
  #splitter: JsonSplitter | undefined;
  #encoding = "utf-8";
  #decoder: TextDecoder | undefined;
  /** The bytes that are being scanned, and the position of the first one. */
  #chunk = nothing;
  #chunkStart = 0;
  /** The first bytes of the input, or half of a UTF-16 unit. */
  #undecided = none;
  /** The bytes of the present piece from earlier chunks, up to the limit. */
  #part: ByteWriter | undefined;
  readonly #row = {
    byte: 0,
    line: 0,
    start: 0,
    raw: { view: nothing, start: 0, end: 0 },
  };
  #mustPause = false;

  constructor(options: ReadOptions, out: RowOutput, from: Position) {
    this.#options = options;
    this.#out = out;
    this.#fromByte = from.byte;
  }

  get nextByte(): number {
    return this.#chunkStart + this.#undecided.length;
  }

  get hasUnfinishedRow(): boolean {
    return this.#undecided.length > 0 || this.#splitter?.isComplete === false;
  }

  push(chunk: Uint8Array): void {
    const held = this.#undecided;
    const bytes = held.length > 0 ? Buffer.concat([held, chunk]) : chunk;
    if (!this.#splitter && bytes.length < (bytes[0] === 0xef ? 3 : 2)) {
      this.#undecided = new Uint8Array(bytes);
    } else this.#scan(bytes, this.#encodingOf(bytes).startsWith("utf-16"));
  }

  finish(): void {
    // Half of a UTF-16 unit is scanned as a byte, which makes its piece unreadable.
    if (this.#undecided.length > 0) {
      this.#encodingOf(this.#undecided);
      this.#scan(this.#undecided, false);
    }
    this.#splitter?.finish(this.#chunkStart);
    this.#part = undefined;
  }

  begin(byte: number, line: number): void {
    this.#row.start = byte;
    this.#row.line = line;
    this.#part = undefined;
  }

  end(byte: number, fault?: string): void {
    const row = this.#row, { raw } = row, out = this.#out;
    // An array that is cut right after a record has a fault at the position of that record.
    const isNew = byte > this.#fromByte ||
      byte === this.#fromByte && byte === row.byte;
    row.byte = byte;
    if (!isNew) return;
    const size = byte - row.start;
    if (row.start < this.#chunkStart) {
      const part = this.#keep(byte - this.#chunkStart);
      raw.view = part.view;
      raw.start = 0;
    } else {
      raw.view = this.#chunk;
      raw.start = row.start - this.#chunkStart;
    }
    raw.end = raw.start + Math.min(size, lineBytesMax);
    fault ??= size > lineBytesMax
      ? `must have at most ${lineBytesMax} bytes, found ${size}; ` +
        `to read an array inside the value, set ${
          optionText("source", "records_at")
        }`
      : this.#write(raw);
    if (fault !== undefined) out.payload.range(raw.view, raw.start, raw.end);
    out.endRow(row, fault && `line ${row.line} ${fault}`);
    raw.view = nothing;
    this.#mustPause = out.isFull;
  }

  nameOf(units: readonly number[]): string | undefined {
    try {
      return JSON.parse(
        this.#encoding.startsWith("utf-16")
          ? String.fromCharCode(...units)
          : this.#decoder!.decode(Uint8Array.from(units)),
      );
    } catch {
      return undefined;
    }
  }

  /** The first bytes of the input decide. */
  #encodingOf(bytes: Uint8Array): string {
    if (this.#splitter) return this.#encoding;
    const { encoding, records_at: path, skip_lines: skip } = this.#options;
    this.#decoder = decoderFor(bytes, encoding);
    this.#encoding = this.#decoder.encoding;
    const width = this.#encoding.startsWith("utf-16") ? 2 : 1;
    this.#splitter = new JsonSplitter(this, path, skip, width);
    return this.#encoding;
  }

  #scan(bytes: Uint8Array, isWide: boolean): void {
    const splitter = this.#splitter!, start = this.#chunkStart;
    const view = this.#chunk = viewOf(bytes);
    const isLittle = this.#encoding === "utf-16le";
    const isLead = leadBytes[this.#encoding];
    const end = bytes.length - (isWide ? bytes.length % 2 : 0);
    let at = 0;
    for (this.#mustPause = false; at < end && !this.#mustPause;) {
      if (isWide) {
        splitter.add(view.getUint16(at, isLittle), start + at);
        at += 2;
        continue;
      }
      if (!isLead && splitter.isInPlainString) at = plainEnd(view, at, end - 1);
      const byte = view.getUint8(at);
      if (isLead?.(byte)) splitter.addLeadByte(byte, start + at++);
      else splitter.add(byte, start + at++);
    }
    if (splitter.isInPiece) this.#keep(at);
    else this.#part = undefined;
    this.#undecided = at === end ? new Uint8Array(bytes.subarray(at)) : none;
    this.#chunk = nothing;
    this.#chunkStart += at;
  }

  /** Keeps the bytes of the present piece that the chunk has before `end`. */
  #keep(end: number): ByteWriter {
    const part = this.#part ??= new ByteWriter();
    const start = Math.max(0, this.#row.start - this.#chunkStart);
    const room = lineBytesMax - part.length;
    return part.range(this.#chunk, start, Math.min(end, start + room));
  }

  /** Writes the payload, or returns a fault. */
  #write(raw: ByteRange): string | undefined {
    let { view, start, end } = raw;
    let flags = this.#encoding === "utf-8" ? scanJson(view, start, end) : 0;
    if (flags === 0) {
      let text: string;
      try {
        text = this.#decoder!.decode(bytesIn(raw));
      } catch {
        return encodingFault(this.#encoding);
      }
      ({ view, length: end } = new ByteWriter().text(text));
      flags = scanJson(view, start = 0, end);
      if (flags === 0) {
        const mended = withQuotedNonFinite(text);
        if (!mended) {
          return `is not JSON: ${syntaxFault(text.trim())}`.toWellFormed();
        }
        ({ view, length: end } = mended);
        flags = scanJson(view, 0, end);
      }
    }
    const { payload } = this.#out;
    if (flags & JsonFlag.LineEnds) writeCompact(view, start, end, payload);
    else {
      while (view.getUint8(end - 1) <= 0x20) end--;
      payload.range(view, start, end);
    }
  }
}

/** In these encodings, the second byte of a character can be that of a backslash. */
const leadBytes: Partial<Record<string, (byte: number) => boolean>> = {
  shift_jis: (byte) => byte > 0x80 && (byte < 0xa0 || byte >= 0xe0),
  gbk: (byte) => byte > 0x80,
  gb18030: (byte) => byte > 0x80,
  big5: (byte) => byte > 0x80,
};

/** The position of the next quote, backslash or control character, or `last`. */
function plainEnd(view: DataView, start: number, last: number): number {
  for (let at = start; at < last; at++) {
    const byte = view.getUint8(at);
    if (byte === 0x22 || byte === 0x5c || byte < 0x20) return at;
  }
  return last;
}

/** Copies valid JSON without the white space between its tokens. */
function writeCompact(
  view: DataView,
  start: number,
  end: number,
  out: ByteWriter,
): void {
  const bytes = out.reserve(end - start);
  let to = out.length;
  let isInString = false;
  for (let at = start; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte > 0x20 || isInString) bytes[to++] = byte;
    if (byte === 0x5c) bytes[to++] = view.getUint8(++at);
    else if (byte === 0x22) isInString = !isInString;
  }
  out.length = to;
}
