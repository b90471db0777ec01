// Pure: no I/O, no clock, no randomness.
/**
 * Turns the JSON values of changes into the server's text, as rows of COPY or as arrays. Both forms
 * escape much as JSON does, so most strings are copied as they are.
 */
import { textIn } from "../../../../../proto/text_cache.ts";
import type { ByteWriter } from "../../../../data/byte_writer.ts";
import type { JsonSource } from "../../../../data/json_scan.ts";
import { type Cells, sqlNull } from "../../../parts/mirror_rows.ts";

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

/** Writes these columns of a row as a line of COPY. */
export function writeCopyLine(
  out: ByteWriter,
  source: JsonSource,
  cells: Cells,
  columns: readonly number[],
  isJson: readonly boolean[],
): void {
  for (let k = 0; k < columns.length; k++) {
    const n = columns[k]!, at = 2 * n;
    if (cells[at] === sqlNull) out.byte(backslash).byte(0x4e);
    else {writeValue(
        out,
        source,
        cells[at]!,
        cells[at + 1]!,
        isJson[n]!,
        inCopy,
      );}
    out.byte(k + 1 < columns.length ? 0x09 : 0x0a);
  }
}

function writeValue(
  out: ByteWriter,
  { bytes, view }: JsonSource,
  start: number,
  end: number,
  isJson: boolean,
  form: Form,
): void {
  if (isJson || bytes[start] !== quote) {
    writeEscaped(out, bytes, start, end, form);
  } else if (readsAlike(bytes, view, start + 1, end - 1, form)) {
    out.range(view, start + 1, end - 1);
  } else {
    const text = encoder.encode(JSON.parse(textIn(bytes, start, end)));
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
