/**
 * Gives the cells of one column the form that they have in a block, and finds a type that holds them. A plain cell
 * is checked in place. For any other cell, the column's rule decides, unless the cell would change that rule.
 *
 *   the column has   cell                  in the block                 type
 *   integers         12                    12                           long
 *   integers         NA                    \N, but not the first one    long
 *   1.5              123.25                123.25                       grows to 3 and 2 digits
 *   instants         2026-01-31 10:00+01   2026-01-31T10:00:00+01:00    instant
 *   integers         soon                  none, so its row is a record
 */
import { Buffer } from "node:buffer";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { CellForm } from "../../../../core/records/cell_json.ts";
import { escapes } from "../../../../core/records/json/json_string.ts";
import { type DataType, isNumeric } from "../../column_types/data_type.ts";
import { booleanIn, fits, stringIn } from "../../column_types/fitting.ts";
import { widened } from "../../column_types/inference.ts";
import { digitsEnd, textIn } from "../../column_types/number_text.ts";
import { timeIn } from "../../column_types/time_text.ts";
import { certainDigits } from "../../column_types/usual_values.ts";
import { nameOf } from "./readings.ts";

/** A column of `types` whose sample has ended. */
export interface SettledColumn {
  readonly keepsEmpty: boolean;
  /** How the column reads its next cell. */
  readonly present: PresentRule;
  /** Writes the value of a cell, which is a JSON string. Returns false if the cell is a fault, a warning or news. */
  writeKnown(out: ByteWriter, cell: Uint8Array, end: number): boolean;
}

export interface PresentRule {
  readonly type: DataType;
  readonly nulls: readonly string[] | undefined;
  /** The cells that keep their value if programs have written them. "unpadded" excludes `4.10`. */
  readonly plain: "none" | "no fractions" | "unpadded" | "all";
}

const quote = 0x22, minus = 0x2d, point = 0x2e, zero = 0x30, colon = 0x3a;
/** A double holds each number with so many digits, and inference takes one with twice as many. */
const doubleDigits = 15;
const cell = new ByteWriter(), value = new ByteWriter();

export class BlockTyper {
  readonly form: CellForm;
  /** Holds each value so far. */
  type: DataType;
  readonly #column: SettledColumn;
  readonly #check: "none" | "text" | "number" | "boolean" | "time";
  readonly #plain: PresentRule["plain"];
  /** The first bytes of the texts that mean NULL. */
  readonly #nullStarts: readonly number[] | undefined;
  #digits = 0;
  #scale = 0;

  constructor(column: SettledColumn) {
    const { type, nulls, plain } = column.present, { kind } = type;
    this.#column = column;
    this.#plain = plain;
    this.#nullStarts = nulls?.map((it) => Buffer.from(escaped(it))[0]!);
    this.form = formOf(this.type = type);
    this.#check = plain === "none" || this.form === "json"
      ? "none"
      : this.form === "number" || this.form === "boolean"
      ? this.form
      : kind === "time"
      ? "time"
      : kind === "string"
      ? "text"
      : "none";
    this.#hold(type);
  }

  /** Takes the cell from `start` to the end of `out`, which has the escapes of a block. Returns false if it is doubtful. */
  take(out: ByteWriter, start: number, isQuoted: boolean): boolean {
    if (start < out.length) {
      if (!this.#nullStarts?.includes(out.bytes[start]!)) {
        if (this.#takePlain(out, start)) return true;
      }
    } else if (!isQuoted && !this.#column.keepsEmpty) {
      out.byte(0x5c).byte(0x4e);
      return true;
    }
    return this.#takeOther(out, start);
  }

  #takePlain(out: ByteWriter, start: number): boolean {
    switch (this.#check) {
      case "text":
        return true;
      case "number":
        return this.#isPlainNumber(out.bytes, start, out.length);
      case "time":
        return this.#takeTime(out, start);
      case "boolean": {
        const isTrue = booleanIn(out.bytes, start, out.length);
        if (isTrue === undefined) return false;
        out.length = start;
        out.byte(isTrue ? 0x74 : 0x66);
        return true;
      }
      default:
        return false;
    }
  }

  #isPlainNumber(bytes: Uint8Array, start: number, end: number): boolean {
    const first = bytes[start] === minus ? start + 1 : start;
    const wholeEnd = digitsEnd(bytes, first, end);
    let digits = wholeEnd - first, scale = 0;
    if (digits === 0) return false;
    if (bytes[first] === zero && (--digits > 0 || end === start + 2)) {
      return false;
    }
    if (wholeEnd < end) {
      scale = end - wholeEnd - 1;
      if (
        bytes[wholeEnd] !== point || scale === 0 ||
        digitsEnd(bytes, wholeEnd + 1, end) < end ||
        this.#plain === "no fractions" ||
        this.#plain === "unpadded" && bytes[end - 1] === zero
      ) return false;
    }
    return digits + scale <= doubleDigits && digits <= this.#digits &&
        scale <= this.#scale ||
      digits + scale <= 2 * doubleDigits &&
        fits(this.type, bytes, start, end, false);
  }

  /** A timestamp with seconds needs only its `T`, and minutes in its offset. */
  #takeTime(out: ByteWriter, start: number): boolean {
    const { bytes, length: end } = out, own = this.type;
    const time = timeIn(bytes, start, end);
    if (own.kind !== "time" || time?.form !== own.form) return false;
    if (time.digits > own.digits) return false;
    if (time.form === "date" || time.form === "clock") return true;
    if (end - start < 19 || bytes[start + 16] !== colon) return false;
    if (time.form === "instant" && bytes[end - 1] !== 0x5a) {
      if (bytes[end - 3]! <= minus) out.byte(colon).byte(zero).byte(zero);
      else if (bytes[end - 3] !== colon) return false;
    }
    out.bytes[start + 10] = 0x54;
    return true;
  }

  #takeOther(out: ByteWriter, start: number): boolean {
    cell.length = value.length = 0;
    // The escapes of a block are escapes of JSON too.
    cell.byte(quote);
    for (let at = start; at < out.length; at++) {
      const byte = out.bytes[at]!;
      if (byte < 32 || byte === quote) cell.text(escapes[byte]!);
      else cell.byte(byte);
    }
    const { bytes: json, length: size } = cell.byte(quote);
    if (!this.#column.writeKnown(value, json, size)) return false;
    const { bytes, length } = value, { form, type } = this;
    out.length = start;
    if (bytes[0] === 0x6e) return !!out.text("\\N");
    const next = widened(type, bytes, 0, length, false);
    if (next !== type) {
      const isAlike = formOf(next) === form &&
        (form === "number" || type.kind === "null" ||
          nameOf(next) === nameOf(type));
      if (!isAlike) return false;
      this.#hold(next);
    }
    const isString = bytes[0] === quote && form !== "json";
    return writeCell(out, (isString ? stringIn : textIn)(bytes, 0, length));
  }

  #hold(type: DataType): void {
    [this.#digits, this.#scale] = certainDigits(this.type = type);
  }
}

export function formOf(type: DataType): CellForm {
  if (isNumeric(type)) return "number";
  if (type.kind === "json" || type.kind === "mixed") return "json";
  return type.kind === "boolean" ? "boolean" : "text";
}

/** Returns false for a text that no block can have. */
export function writeCell(out: ByteWriter, text: string): boolean {
  out.text(escaped(text));
  return !text.includes("\0");
}

function escaped(text: string): string {
  if (!/[\\\t\n\r]/.test(text)) return text;
  return text.replace(/[\\\t\n\r]/g, (char) => escapes[char.charCodeAt(0)]!);
}
