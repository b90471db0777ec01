/**
 * Splits bytes into lines that end with LF, CRLF or CR. It splits before it decodes, so each line
 * has an exact byte position, and invalid bytes cost only their own line.
 */
import { lineBytesMax } from "./limits.ts";
import { joined } from "../connector/parts/node_buffer.ts";

/** A position between two lines: the bytes and the lines before it. */
export interface Position {
  readonly byte: number;
  readonly line: number;
}

export const beginning: Position = { byte: 0, line: 0 };

/** A line, with the position after it. */
export interface Line extends Position {
  /** The position of the first byte. */
  readonly start: number;
  /** The bytes without the line end. Of a line that is too long, only the first ones. */
  readonly bytes: Uint8Array;
  readonly text: string;
  readonly ending: string;
  /** Why `text` is not exact. */
  readonly fault: string | undefined;
}

const lf = 10;
const cr = 13;
const none: Uint8Array = new Uint8Array(0);

export class LineSplitter {
  readonly #label: string | undefined;
  #decoder: TextDecoder | undefined;
  /** The scanned part of the unfinished line. */
  #parts: Uint8Array[] = [];
  #partBytes = 0;
  /** Bytes whose meaning depends on the next ones: a CR, or half of a UTF-16 unit. */
  #undecided = none;
  #byte = 0;
  #line = 0;

  /** A byte order mark overrides `encoding`. */
  constructor(encoding: string | undefined) {
    this.#label = encoding;
  }

  /** The position of the byte that `push` expects next. */
  get nextByte(): number {
    return this.#byte + this.#undecided.length;
  }

  get hasUnfinishedLine(): boolean {
    return this.#partBytes + this.#undecided.length > 0;
  }

  /** Continues at another position, with the same encoding. */
  jump({ byte, line }: Position): void {
    this.#parts = [];
    this.#partBytes = 0;
    this.#undecided = none;
    this.#byte = byte;
    this.#line = line;
  }

  /** Returns the lines that `chunk` completes. If `isLast`, the last one needs no line end. */
  push(chunk: Uint8Array, isLast: boolean): Line[] {
    const bytes = joined([this.#undecided, chunk]);
    this.#undecided = bytes;
    if (!this.#decoder && bytes.length < (isLast ? 1 : 2)) return [];
    const { encoding } = this.#decoder ??= new TextDecoder(
      encodingOf(bytes, this.#label),
      { fatal: true },
    );
    const width = encoding.startsWith("utf-16") ? 2 : 1;
    const low = encoding === "utf-16be" ? 1 : 0;
    const unitAt = (at: number): number =>
      width === 1 ? bytes[at]! : bytes[at + low]! | bytes[at + 1 - low]! << 8;
    const lines: Line[] = [];
    let start = 0;
    let at = 0;
    for (; at + width <= bytes.length; at += width) {
      const unit = unitAt(at);
      if (unit !== lf && unit !== cr) continue;
      const hasNext = at + 2 * width <= bytes.length;
      if (unit === cr && !hasNext && !isLast) break;
      const isPair = unit === cr && hasNext && unitAt(at + width) === lf;
      this.#add(bytes.subarray(start, at));
      lines.push(this.#end(isPair ? "\r\n" : unit === cr ? "\r" : "\n", width));
      if (isPair) at += width;
      start = at + width;
    }
    if (isLast) at = bytes.length;
    this.#add(bytes.slice(start, at));
    this.#undecided = bytes.slice(at);
    if (isLast && this.#partBytes > 0) lines.push(this.#end("", width));
    return lines;
  }

  #add(bytes: Uint8Array): void {
    if (bytes.length > 0 && this.#partBytes < lineBytesMax) {
      this.#parts.push(bytes);
    }
    this.#partBytes += bytes.length;
    this.#byte += bytes.length;
  }

  #end(ending: string, width: number): Line {
    const start = this.#byte - this.#partBytes;
    let bytes = joined(this.#parts);
    let text = "";
    let fault: string | undefined;
    if (this.#partBytes > lineBytesMax) {
      bytes = bytes.subarray(0, lineBytesMax);
      fault =
        `must have at most ${lineBytesMax} bytes, found ${this.#partBytes}`;
    } else {
      try {
        text = this.#decoder!.decode(bytes);
      } catch {
        const { encoding } = this.#decoder!;
        text = new TextDecoder(encoding).decode(bytes);
        fault = `is not valid ${encoding}; set "encoding"`;
      }
    }
    this.#parts = [];
    this.#partBytes = 0;
    const byte = this.#byte += ending.length * width;
    return { byte, line: ++this.#line, start, bytes, text, ending, fault };
  }
}

function encodingOf(bytes: Uint8Array, label: string | undefined): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  if (first === 0xef && second === 0xbb) return "utf-8";
  if (label !== undefined) return label;
  // UTF-16 without a mark is often valid UTF-8, so it would be misread without an error.
  if (first && second === 0) return "utf-16le";
  return first === 0 && second ? "utf-16be" : "utf-8";
}
