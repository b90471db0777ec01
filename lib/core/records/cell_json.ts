/** Turns the text of a value into JSON text, so numbers keep their digits and times keep their microseconds. */
import type { ByteWriter } from "./byte_writer.ts";
import { writeJsonString } from "./json/json_string.ts";

/**
 * How the text of a value becomes JSON. PostgreSQL reads each of these texts.
 *
 *   form        text                                   JSON
 *   text        any, such as 2026-01-31 or \x00ff      a string with that text
 *   number      -1.50, 1e+30, NaN, -Infinity           the same digits, or a string if it ends with a letter
 *   boolean     t, f, true, false                      true, false
 *   json        {"a": 1}                               the same, with a space for each line end
 *   timestamp   2026-01-31 10:00:00.5+00, or without   "2026-01-31T10:00:00.5Z". A text with T and Z stays.
 *               a zone
 */
export type CellForm = "text" | "number" | "boolean" | "json" | "timestamp";

const char = { space: 32, quote: 34, plus: 43, T: 84, Z: 90, t: 116 };

export function writeCellJson(
  out: ByteWriter,
  form: CellForm,
  view: DataView,
  start: number,
  end: number,
): void {
  switch (form) {
    case "boolean":
      return void out.text(view.getUint8(start) === char.t ? "true" : "false");
    case "number":
      if (view.getUint8(end - 1) > 57) break;
      return void out.range(view, start, end);
    case "json":
      return writeOneLine(out, view, start, end);
    case "timestamp":
      return writeTimestamp(out, view, start, end);
  }
  writeJsonString(out, view, start, end);
}

function writeOneLine(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
): void {
  const from = out.length;
  const { bytes, length } = out.range(view, start, end);
  for (let at = from; at < length; at++) {
    if (bytes[at] === 10 || bytes[at] === 13) bytes[at] = char.space;
  }
}

/** The space before the hour becomes `T`, and the zone `+00` becomes `Z`. */
function writeTimestamp(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
): void {
  const bytes = out.reserve(end - start + 2);
  let to = out.length;
  bytes[to++] = char.quote;
  for (let at = start; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte === char.plus && view.getUint16(at + 1) === 0x3030) {
      bytes[to++] = char.Z;
      at += 2;
    } else {
      const isHour = byte === char.space && view.getUint8(at + 1) <= 57;
      bytes[to++] = isHour ? char.T : byte;
    }
  }
  bytes[to] = char.quote;
  out.length = to + 1;
}
