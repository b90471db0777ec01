// Pure: no I/O, no clock, no randomness.
/**
 * Turns the JSON values of changes into the server's text, as rows of COPY or as arrays. Both forms
 * escape much as JSON does, so most strings are copied as they are.
 */
import { textIn } from "../../../../proto/text_cache.ts";
import { type Block, BlockCells } from "../../../core/records/blocks/block.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type { JsonSource } from "../../../core/records/json/json_scan.ts";
import { type Cells, sqlNull } from "../../shared/mirror/changes/rows.ts";

/** Rows whose values are in a batch. The cells of row `r` start at entry `r * width`. */
export interface CellRows {
  readonly cells: Cells;
  readonly width: number;
}

const quote = 0x22, backslash = 0x5c;

/** The bytes that need a backslash, each with the byte that follows it. */
interface Form {
  readonly escapes: Uint8Array;
  /** 1 for each letter after a backslash that means the same as in JSON. */
  readonly asInJson: Uint8Array;
}

function formOf(escapes: Record<string, string>, asInJson: string): Form {
  const form = { escapes: new Uint8Array(256), asInJson: new Uint8Array(256) };
  for (const [char, letter] of Object.entries(escapes)) {
    form.escapes[char.charCodeAt(0)] = letter.charCodeAt(0);
  }
  for (const letter of asInJson) form.asInJson[letter.charCodeAt(0)] = 1;
  return form;
}

const inCopy = formOf(
  { "\\": "\\", "\n": "n", "\r": "r", "\t": "t" },
  '"\\/bfnrt',
);
const inArray = formOf({ "\\": "\\", '"': '"' }, '"\\/');

/** Writes the values of column `n` in these rows as an array of texts. */
export function writeArray(
  out: ByteWriter,
  source: JsonSource,
  { cells, width }: CellRows,
  rows: readonly number[],
  n: number,
  isJson: boolean,
): void {
  out.byte(0x7b);
  for (let k = 0; k < rows.length; k++) {
    const at = rows[k]! * width + 2 * n;
    if (k > 0) out.byte(0x2c);
    if (cells[at] === sqlNull) out.text("NULL");
    else {
      out.byte(quote);
      writeValue(out, source, cells[at]!, cells[at + 1]!, isJson, inArray);
      out.byte(quote);
    }
  }
  out.byte(0x7d);
}

/** An array of texts for each of these columns of the blocks. */
export function arraysOf(
  blocks: readonly Block[],
  columns: readonly number[],
): Uint8Array[] {
  const arrays: (ByteWriter | undefined)[] = [];
  for (const n of columns) arrays[n] = new ByteWriter();
  for (const block of blocks) {
    const cells = new BlockCells(block);
    for (let row = 0; row < block.count; row++) {
      cells.moveTo(row);
      for (let n = 0; n < arrays.length; n++) {
        const hasValue = cells.next(), out = arrays[n];
        out?.byte(out.length === 0 ? 0x7b : 0x2c);
        if (out && hasValue) writeItem(out, cells);
        else out?.text("NULL");
      }
    }
  }
  return columns.map((n) => arrays[n]!.byte(0x7d).written);
}

function writeItem(out: ByteWriter, { view, start, end }: BlockCells): void {
  let copied = start;
  out.byte(quote);
  for (let at = start; at < end; at++) {
    if (inArray.escapes[view.getUint8(at)] === 0) continue;
    out.range(view, copied, copied = at).byte(backslash);
  }
  out.range(view, copied, end).byte(quote);
}

/** The row that a reader has read last, and the columns that COPY takes. */
export interface CopyRow {
  readonly source: JsonSource;
  readonly cells: Cells;
  readonly columns: readonly number[];
  readonly isJson: readonly boolean[];
}

/**
 * The data of COPY for the rows that `readNext` moves to, in pieces of about `size` bytes. A large value
 * is never held as a whole. Each piece is valid until the next one is taken.
 */
export function* copyPieces(
  row: CopyRow,
  readNext: () => boolean,
  size: number,
): Generator<Uint8Array> {
  const out = new ByteWriter(new Uint8Array(2 * size));
  for (;; out.length = 0) {
    if (!writeLines(out, row, readNext, size)) {
      yield* longLine(out, row, size);
    }
    if (out.length === 0) return;
    yield out.written;
  }
}

/** Fills a piece. Returns false if it stops before a row that has a larger value. */
function writeLines(
  out: ByteWriter,
  { source, cells, columns, isJson }: CopyRow,
  readNext: () => boolean,
  size: number,
): boolean {
  while (out.length < size && readNext()) {
    const lineStart = out.length;
    for (let k = 0; k < columns.length; k++) {
      const n = columns[k]!, start = cells[2 * n]!, end = cells[2 * n + 1]!;
      if (start === sqlNull) out.byte(backslash).byte(0x4e);
      else if (end - start > size) {
        out.length = lineStart;
        return false;
      } else writeValue(out, source, start, end, isJson[n]!, inCopy);
      out.byte(k + 1 < columns.length ? 0x09 : 0x0a);
    }
  }
  return true;
}

/** Writes a line in slices, and leaves its end in `out`. */
function* longLine(
  out: ByteWriter,
  { source, cells, columns, isJson }: CopyRow,
  size: number,
): Generator<Uint8Array> {
  const { bytes } = source;
  for (const [k, n] of columns.entries()) {
    const start = cells[2 * n]!;
    const quotes = !isJson[n] && bytes[start] === quote ? 1 : 0;
    const end = cells[2 * n + 1]! - quotes;
    if (start === sqlNull) out.byte(backslash).byte(0x4e);
    else {
      for (let at = start + quotes, to; at < end; at = to) {
        to = Math.min(at + size, end);
        if (quotes === 0) writeEscaped(out, bytes, at, to, inCopy);
        else writeString(out, source, at, to = charEnd(bytes, at, to), inCopy);
        if (out.length < size) continue;
        yield out.written;
        out.length = 0;
      }
    }
    out.byte(k + 1 < columns.length ? 0x09 : 0x0a);
  }
}

/** The first border between characters from `least` on, inside a JSON string. `at` is such a border. */
function charEnd(bytes: Uint8Array, at: number, least: number): number {
  // UTF-8 and escaped surrogates both mark the later parts of a character.
  const isInside = (): boolean =>
    bytes[at] === backslash
      ? /^\\ud[c-f]/i.test(String.fromCharCode(...bytes.subarray(at, at + 4)))
      : bytes[at]! >> 6 === 2;
  while (at < least || isInside()) {
    at += bytes[at] !== backslash ? 1 : bytes[at + 1] === 0x75 ? 6 : 2;
  }
  return at;
}

/** Writes one value of a line of COPY. */
export function writeCopyValue(
  out: ByteWriter,
  source: JsonSource,
  start: number,
  end: number,
  isJson: boolean,
): void {
  writeValue(out, source, start, end, isJson, inCopy);
}

function writeValue(
  out: ByteWriter,
  source: JsonSource,
  start: number,
  end: number,
  isJson: boolean,
  form: Form,
): void {
  if (isJson || source.bytes[start] !== quote) {
    writeEscaped(out, source.bytes, start, end, form);
  } else writeString(out, source, start + 1, end - 1, form);
}

/** Writes whole characters from the inside of a JSON string. */
function writeString(
  out: ByteWriter,
  { bytes, view }: JsonSource,
  start: number,
  end: number,
  form: Form,
): void {
  if (readsAlike(bytes, view, start, end, form)) out.range(view, start, end);
  else {
    const text = encoder.encode(JSON.parse(`"${textIn(bytes, start, end)}"`));
    writeEscaped(out, text, 0, text.length, form);
  }
}

const encoder = new TextEncoder();

/** True if the server reads the escapes of this JSON string as JSON does. */
function readsAlike(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  end: number,
  { asInJson }: Form,
): boolean {
  for (; at + 4 <= end; at += 4) {
    const word = view.getInt32(at, true) ^ 0x5c5c5c5c;
    if ((word - 0x01010101 & ~word & 0x80808080) !== 0) break;
  }
  for (; at < end; at++) {
    if (bytes[at] === backslash && !asInJson[bytes[++at]!]) return false;
  }
  return true;
}

function writeEscaped(
  out: ByteWriter,
  bytes: Uint8Array,
  start: number,
  end: number,
  { escapes }: Form,
): void {
  let size = end - start;
  for (let at = start; at < end; at++) if (escapes[bytes[at]!]) size++;
  const target = out.reserve(size);
  let to = out.length;
  for (let at = start; at < end; at++) {
    const letter = escapes[bytes[at]!]!;
    if (letter !== 0) target[to++] = backslash;
    target[to++] = letter || bytes[at]!;
  }
  out.length = to;
}
