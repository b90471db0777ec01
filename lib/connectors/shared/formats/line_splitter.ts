/**
 * Splits bytes into lines that end with LF, CRLF or CR. It splits before it decodes, so each line
 * has an exact byte position, and invalid bytes cost only their own line. Valid UTF-8 is not decoded.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { decoderFor } from "../../../base/typed_text.ts";
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { encodingFault } from "./encoding.ts";
import { lineBytesMax } from "./limits.ts";
import { bytesIn, Line } from "./line.ts";
import type { ByteRange, Position } from "./row.ts";

const lf = 10;
const cr = 13;
const none: Uint8Array = new Uint8Array(0);

export class LineSplitter {
  readonly #label: string | undefined;
  readonly #take: (line: Line) => boolean;
  readonly #line: Line = new Line();
  #decoder: TextDecoder | undefined;
  /** The scanned part of the unfinished line, up to the limit, and its whole length. */
  #part: ByteWriter | undefined;
  #partBytes = 0;
  /** Bytes whose meaning depends on the next ones: a CR, or half of a UTF-16 unit. */
  #undecided = none;
  /** The UTF-8 of a line that was decoded. */
  #decoded: ByteWriter | undefined;
  readonly #takeLong: ((text: string) => void) | undefined;
  /** Decodes the present line in pieces, if it is too long. */
  #longDecoder: TextDecoder | undefined;

  /**
   * A byte order mark overrides `encoding`. `take` gets each line, and returns false for a pause. A line that
   * is too long has no text, but `takeLong` gets its text before, in pieces.
   */
  constructor(
    encoding: string | undefined,
    take: (line: Line) => boolean,
    takeLong?: (text: string) => void,
  ) {
    this.#takeLong = takeLong;
    this.#label = encoding;
    this.#take = take;
  }

  /** The position of the byte that `push` expects next. */
  get nextByte(): number {
    return this.#line.byte + this.#partBytes + this.#undecided.length;
  }

  /** The position of the unfinished line. */
  get lineStart(): number {
    return this.#line.byte;
  }

  get lineCount(): number {
    return this.#line.line;
  }

  get lastEnding(): string {
    return this.#line.ending;
  }

  get hasUnfinishedLine(): boolean {
    return this.#partBytes + this.#undecided.length > 0;
  }

  /** Continues at another position, with the same encoding. */
  jump({ byte, line }: Position): void {
    this.#part = this.#longDecoder = undefined;
    this.#partBytes = 0;
    this.#undecided = none;
    this.#line.byte = byte;
    this.#line.line = line;
  }

  /** Passes on the lines that `chunk` completes. If `isLast`, the last one needs no line end. */
  push(chunk: Uint8Array, isLast: boolean): void {
    const held = this.#undecided;
    if (!this.#decoder && held.length === 0) chunk = this.#afterHole(chunk);
    const bytes = held.length > 0 ? Buffer.concat([held, chunk]) : chunk;
    if (!this.#decoder && !showsEncoding(bytes, isLast)) {
      this.#undecided = new Uint8Array(bytes);
      return;
    }
    this.#decoder ??= decoderFor(bytes, this.#label);
    this.#line.encoding = this.#decoder.encoding;
    this.#undecided = this.#split(bytes, this.#decoder.encoding, isLast);
    this.#decoded = undefined;
    this.#line.clear();
  }

  /** A log that was truncated under its writer begins with zeros. No encoding begins with four. */
  #afterHole(chunk: Uint8Array): Uint8Array {
    let zeros = 0;
    while (chunk[zeros] === 0) zeros++;
    if (this.#line.byte + zeros < 4) return chunk;
    this.#line.byte += zeros;
    return chunk.subarray(zeros);
  }

  /** Returns the undecided bytes. */
  #split(bytes: Uint8Array, encoding: string, isLast: boolean): Uint8Array {
    const view = viewOf(bytes);
    const width = encoding.startsWith("utf-16") ? 2 : 1;
    const isLittle = encoding === "utf-16le";
    const end = bytes.length - bytes.length % width;
    const isValid = encoding === "utf-8" &&
      isUtf8(wholeLines(bytes, this.#partBytes > 0));
    let start = 0;
    let at = 0;
    for (;;) {
      at = width === 1
        ? lineEnd(view, start, end)
        : wideLineEnd(view, start, end, isLittle);
      if (at === end) break;
      let ending = "\n";
      if (unitAt(view, at, width, isLittle) === cr) {
        const hasNext = at + width < end;
        if (!hasNext && !isLast) break;
        const isPair = hasNext &&
          unitAt(view, at + width, width, isLittle) === lf;
        ending = isPair ? "\r\n" : "\r";
      }
      const line = this.#end(view, start, at, ending, width, isValid);
      start = at + ending.length * width;
      // The caller does not send the undecided bytes again.
      if (!this.#take(line) && start >= this.#undecided.length) return none;
    }
    if (isLast) at = bytes.length;
    if (at > start) this.#keep(view, start, at);
    if (isLast && this.#partBytes > 0) {
      this.#take(this.#end(view, at, at, "", width, false));
    }
    return at < bytes.length ? new Uint8Array(bytes.subarray(at)) : none;
  }

  #keep(view: DataView, start: number, end: number): ByteWriter {
    const part = this.#part ??= new ByteWriter();
    this.#partBytes += end - start;
    if (this.#partBytes > lineBytesMax && this.#takeLong) {
      const isFirst = this.#longDecoder === undefined;
      const decoder = this.#longDecoder ??= new TextDecoder(
        this.#line.encoding,
      );
      for (
        const bytes of [
          ...isFirst ? [part.written] : [],
          bytesIn({ view, start, end }),
        ]
      ) {
        this.#takeLong(decoder.decode(bytes, { stream: true }));
      }
    }
    const room = lineBytesMax - part.length;
    return part.range(view, start, Math.min(end, start + room));
  }

  /** Ends the present line with this range. `isValid` says that the range is UTF-8. */
  #end(
    view: DataView,
    start: number,
    end: number,
    ending: string,
    width: number,
    isValid: boolean,
  ): Line {
    const line = this.#line;
    const size = this.#partBytes + end - start;
    line.start = line.byte;
    line.byte += size + ending.length * width;
    line.line++;
    line.size = size;
    line.ending = ending;
    line.fault = undefined;
    if (this.#partBytes > 0) {
      const part = this.#keep(view, start, end);
      this.#part = this.#longDecoder = undefined;
      this.#partBytes = 0;
      point(line.raw, part.view, 0, part.length);
      isValid &&= size <= lineBytesMax && isUtf8(part.written);
    } else point(line.raw, view, start, end);
    const { raw, text } = line;
    if (isValid) point(text, raw.view, afterMark(raw), raw.end);
    else this.#decode(line, size);
    return line;
  }

  #decode(line: Line, size: number): void {
    const decoded = this.#decoded ??= new ByteWriter();
    decoded.length = 0;
    if (size > lineBytesMax) {
      line.fault = `must have at most ${lineBytesMax} bytes, found ${size}`;
    } else {
      try {
        decoded.text(this.#decoder!.decode(bytesIn(line.raw)));
      } catch {
        const { encoding } = this.#decoder!;
        decoded.text(new TextDecoder(encoding).decode(bytesIn(line.raw)));
        line.fault = encodingFault(encoding);
      }
    }
    point(line.text, decoded.view, 0, decoded.length);
  }
}

/** False if the next byte can complete a byte order mark. */
function showsEncoding(bytes: Uint8Array, isLast: boolean): boolean {
  return bytes.length >= (isLast ? 1 : bytes[0] === 0xef ? 3 : 2);
}

function point(
  range: ByteRange,
  view: DataView,
  start: number,
  end: number,
): void {
  range.view = view;
  range.start = start;
  range.end = end;
}

/** Files that were joined have a byte order mark in a later line. */
function afterMark({ view, start, end }: ByteRange): number {
  const hasMark = end - start >= 3 && view.getUint16(start) === 0xefbb &&
    view.getUint8(start + 2) === 0xbf;
  return hasMark ? start + 3 : start;
}

/** A part of a chunk that has all its whole lines, and no character that its borders have cut. */
function wholeLines(bytes: Uint8Array, startsInLine: boolean): Uint8Array {
  let start = 0;
  let end = bytes.length;
  while (end > 0 && bytes[end - 1]! >= 0x80) end--;
  while (startsInLine && start < end && bytes[start]! >= 0x80) start++;
  return bytes.subarray(start, end);
}

/** The position of the next LF or CR, or `end`. */
function lineEnd(view: DataView, start: number, end: number): number {
  for (let at = start; at < end;) {
    // Skips eight bytes at a time if none of them is below 14.
    for (const last = end - 8; at <= last; at += 8) {
      const a = view.getInt32(at, true);
      const b = view.getInt32(at + 4, true);
      if ((a - 0x0e0e0e0e & ~a | b - 0x0e0e0e0e & ~b) & 0x80808080) break;
    }
    for (const stop = Math.min(at + 8, end); at < stop; at++) {
      const byte = view.getUint8(at);
      if (byte === lf || byte === cr) return at;
    }
  }
  return end;
}

function wideLineEnd(
  view: DataView,
  start: number,
  end: number,
  isLittle: boolean,
): number {
  for (let at = start; at < end; at += 2) {
    const unit = view.getUint16(at, isLittle);
    if (unit === lf || unit === cr) return at;
  }
  return end;
}

function unitAt(
  view: DataView,
  at: number,
  width: number,
  isLittle: boolean,
): number {
  return width === 1 ? view.getUint8(at) : view.getUint16(at, isLittle);
}
