/**
 * Converts a usual row of CSV to JSON, from bytes to bytes. A usual row has one line, a field for
 * each name, a value, and no empty field with quotes beside one without. `CsvParser` reads all other rows, and names their faults.
 */
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import { noNulls, onlyNulls } from "../../../core/records/cell_marks.ts";
import { escapes } from "../../../core/records/json/json_string.ts";
import type { ByteRange } from "./row.ts";

export interface RowForm {
  /** An ASCII character other than a quote. */
  readonly delimiter: number;
  /** True if spaces before a field are no part of its value. */
  readonly isSpaced: boolean;
  /** A row may end after this number of fields, because the later columns have no names. */
  readonly required: number;
  readonly members: DataView;
  /** Each column has a range of `members` with the JSON before its value: `"name":"`. */
  readonly columns: readonly {
    readonly from: number;
    readonly to: number;
    readonly isNamed: boolean;
  }[];
}

const quote = 0x22;
const space = 0x20;
const backslash = 0x5c;

/** Returns the mark of the cells, or false for any other row. The caller must then take back what was written. */
export function writeUsualRow(
  { view, start, end }: ByteRange,
  form: RowForm,
  out: ByteWriter,
): string | false {
  const { delimiter, required, members, columns } = form;
  let at = start;
  let hasValue = false, hasNull = false, hasEmptyText = false;
  out.byte(0x7b);
  for (let column = 0; column < columns.length; column++) {
    if (column > 0 && (at === end || view.getUint8(at) !== delimiter)) {
      if (column >= required) break;
      return false;
    }
    if (column > 0) at++;
    const { from, to, isNamed } = columns[column]!;
    const valueStart = out.range(members, from, to).length;
    const first = at;
    at = writeField(view, at, end, form, out, escapes);
    const isEmpty = out.length === valueStart;
    // A value to the right of the last name needs a closer look.
    if (at > end || !isEmpty && column >= required) return false;
    if (isEmpty && !isNamed) out.length -= to - from;
    else out.byte(quote).byte(0x2c);
    if (!isEmpty) hasValue = true;
    else if (at > first && view.getUint8(at - 1) === quote) {
      hasEmptyText ||= isNamed;
    } else hasNull ||= isNamed;
  }
  out.bytes[out.length - 1] = 0x7d;
  return hasValue && at === end && !(hasNull && hasEmptyText) &&
    (hasNull ? onlyNulls : noNulls);
}

/**
 * Writes the value of the field at `start`, and returns the position after the field. That position is beyond `end`
 * if a quote stays open, or if `escapes` lacks a control character.
 */
export function writeField(
  view: DataView,
  start: number,
  end: number,
  form: RowForm,
  out: ByteWriter,
  escapes: readonly (string | undefined)[],
): number {
  out.reserve(end - start);
  const at = writePlain(form.delimiter, view, start, end, out);
  const isPlain = !form.isSpaced &&
    (at === end || view.getUint8(at) === form.delimiter);
  if (isPlain) return at;
  out.length -= at - start;
  return writeOther(view, start, end, form, out, escapes);
}

function writeOther(
  view: DataView,
  start: number,
  end: number,
  { delimiter, isSpaced }: RowForm,
  out: ByteWriter,
  escapes: readonly (string | undefined)[],
): number {
  let first = start;
  if (delimiter !== space) {
    while (first < end && view.getUint8(first) === space) first++;
  }
  const isQuoted = first < end && view.getUint8(first) === quote;
  const stop = isQuoted ? quote : delimiter;
  for (let at = isQuoted ? first + 1 : isSpaced ? first : start;; at++) {
    out.reserve(end - at);
    at = writePlain(stop, view, at, end, out);
    if (at === end) return isQuoted ? end + 1 : end;
    const byte = view.getUint8(at);
    if (byte === stop) {
      if (!isQuoted || ++at === end || view.getUint8(at) !== quote) return at;
    }
    const escape = escapes[byte];
    if (escape === undefined) return end + 1;
    out.text(escape);
  }
}

/** Copies bytes until a byte is `stop` or needs an escape. Returns the position of that byte, or `end`. `out` must have room. */
function writePlain(
  stop: number,
  view: DataView,
  start: number,
  end: number,
  out: ByteWriter,
): number {
  const target = out.view, shift = out.length - start | 0;
  const stops = Math.imul(stop, 0x01010101);
  let at = start | 0;
  for (const last = end - 4 | 0; at <= last; at = at + 4 | 0) {
    const word = view.getInt32(at, true);
    target.setInt32(at + shift | 0, word, true);
    // The XOR makes the quote a neighbour of the control characters.
    const marks = ((word ^ 0x02020202) - 0x21212121 |
      (word ^ 0x5c5c5c5c) - 0x01010101 | (word ^ stops) - 0x01010101) &
      ~word & 0x80808080;
    if (marks === 0) continue;
    at += 31 - Math.clz32(marks & -marks) >> 3;
    out.length = at + shift;
    return at;
  }
  for (; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte === stop || byte < space || byte === quote || byte === backslash) {
      break;
    }
    target.setUint8(at + shift, byte);
  }
  out.length = at + shift;
  return at;
}
