/**
 * Reads the values of one column as a given type. It takes more spellings than inference does, such as
 * ` 007` for 7 and `yes` for true, because the user has said what the column means.
 */
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";
import { JsonFlag, scanJson } from "../../../../core/records/json/json_scan.ts";
import {
  type DataType,
  isFloat,
  isInteger,
  isNumeric,
  isText,
} from "../../column_types/data_type.ts";
import { fits, stringIn } from "../../column_types/fitting.ts";
import { timeDigitsMax } from "../../column_types/limits.ts";
import { textIn } from "../../column_types/number_text.ts";
import { writeTyped } from "../../column_types/typed_json.ts";
import type { Spelling } from "./given_types.ts";
import { numberSpelling } from "./number_spelling.ts";
import { type TimeReader, timeReader } from "./time_format.ts";

const quote = 0x22, minus = 0x2d, colon = 0x3a;

export class CellReader {
  readonly #type: DataType;
  /** What a value must be, for a message. */
  readonly expected: string;
  readonly #readTime: TimeReader | undefined;
  readonly #plainNumber: ((text: string) => string | undefined) | undefined;
  readonly #respelled = new ByteWriter();

  constructor(type: DataType, rule: Spelling = {}) {
    // A value keeps all its digits, and a sink decides what it can store.
    this.#type = isFloat(type)
      ? { kind: "bigDecimal" }
      : type.kind === "time"
      ? { ...type, digits: timeDigitsMax }
      : type;
    this.expected = expectedOf(type, rule);
    if (type.kind === "time" && rule.format !== undefined) {
      this.#readTime = timeReader(rule.format, type.form);
    }
    if (isNumeric(type)) this.#plainNumber = numberSpelling(rule);
  }

  /** Writes a range of JSON that is not null. Returns false, and writes nothing, if the value has another type. */
  write(
    out: ByteWriter,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean {
    const type = this.#type, isString = bytes[start] === quote;
    if (type.kind === "string" && !isString) {
      out.text(JSON.stringify(textIn(bytes, start, end)));
      return true;
    }
    if (type.kind === "json" && isString) {
      return writeJsonText(out, stringIn(bytes, start, end));
    }
    const isPlain = !isString || !this.#plainNumber && !this.#readTime;
    if (isPlain && fits(type, bytes, start, end, true)) {
      writeValue(out, type, bytes, start, end);
      return true;
    }
    const text = isString
      ? stringIn(bytes, start, end).trim()
      : textIn(bytes, start, end);
    const plain = text && this.#plainText(text, isString);
    if (plain === undefined) return false;
    const made = this.#respelled;
    made.length = 0;
    made.text(JSON.stringify(plain));
    if (!fits(type, made.bytes, 0, made.length, true)) return false;
    writeValue(out, type, made.bytes, 0, made.length);
    return true;
  }

  #plainText(text: string, isString: boolean): string | undefined {
    const type = this.#type;
    if (type.kind === "time") {
      return this.#readTime?.(text) ?? text.replace(/^\d\d:\d\d$/, "$&:00");
    }
    if (type.kind === "uuid") return text.toLowerCase();
    if (type.kind === "boolean") {
      if (/^(true|t|yes|y|1)$/i.test(text)) return "true";
      return /^(false|f|no|n|0)$/i.test(text) ? "false" : undefined;
    }
    if (!isNumeric(type)) return text;
    const plain = isString && this.#plainNumber
      ? this.#plainNumber(text)
      : text;
    // pandas writes 5.0 in a column of integers that has a NULL.
    return plain?.replace(/^(?:\+|(-))?0*(?=\d)/, "$1")
      .replace(isInteger(type) ? /(?<=^-?\d+)\.0*$/ : /(?<=^-?\d+)\.$/, "");
  }
}

/**
 * Writes a value that fits its type. A timestamp gets the spelling that `new Date` and each schema read:
 * with `T`, seconds, and a colon in the offset.
 */
export function writeValue(
  out: ByteWriter,
  type: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const minutesEnd = start + '"2026-01-31T13:45'.length, last = end - 1;
  if (type.kind !== "time" || type.form === "clock" || minutesEnd > last) {
    return writeTyped(out, type, bytes, start, end);
  }
  const target = out.reserve(end - start + ":00:00".length);
  const between = out.length + '"2026-01-31'.length;
  let at = start;
  while (at < minutesEnd) target[out.length++] = bytes[at++]!;
  target[between] = 0x54;
  if (bytes[at] !== colon) out.text(":00");
  while (at < last && bytes[at]! > minus) target[out.length++] = bytes[at++]!;
  if (at < last) {
    const minutes = last - at > 3 ? textIn(bytes, last - 2, last) : "00";
    out.text(textIn(bytes, at, at + 3)).byte(colon).text(minutes);
  }
  out.byte(quote);
}

function writeJsonText(out: ByteWriter, text: string): boolean {
  const json = new TextEncoder().encode(text.trim() || "null");
  const flags = scanJson(viewOf(json), 0, json.length);
  if (flags === 0) return false;
  const hasLines = flags & JsonFlag.LineEnds;
  out.raw(hasLines ? json.map((byte) => byte < 32 ? 32 : byte) : json);
  return true;
}

const timeExamples = {
  date: 'a date such as "2026-01-31"',
  clock: 'a time such as "13:45:00"',
  local: 'a timestamp without an offset, such as "2026-01-31 13:45:00"',
  instant: 'a timestamp with an offset, such as "2026-01-31T13:45:00Z"',
};

function expectedOf(
  type: DataType,
  { format, decimal_comma: hasComma, thousands = "" }: Spelling,
): string {
  const example = `such as "1${thousands}234${hasComma ? "," : "."}5"`;
  switch (type.kind) {
    case "time":
      return format
        ? `a valid date or time in the format ${JSON.stringify(format)}`
        : timeExamples[type.form];
    case "boolean":
      return "true or false";
    case "decimal":
      return `a number with at most ${type.digits} digits before the point and ${type.scale} after it`;
    case "json":
      return "JSON";
    default:
      if (isText(type)) return "a UUID";
      return isInteger(type) ? "an integer of 64 bits" : `a number ${example}`;
  }
}
