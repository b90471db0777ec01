/**
 * Writes the rows of changes and queries as JSON. Values go from the server's text straight to JSON text, so
 * numbers keep their digits and times keep their microseconds.
 */
import type { ByteWriter } from "../../../data/byte_writer.ts";
import { writeJsonString } from "../../../data/json_string.ts";
import { type Column, notSent, sqlNull, type Tuple } from "../wire/pgoutput.ts";

const char = {
  space: 32,
  quote: 34,
  plus: 43,
  C: 67,
  T: 84,
  Z: 90,
  t: 116,
  y: 121,
  open: 123,
  close: 125,
};

/** Stands for the type of a timestamp that is in UTC, and has no zone in its text. */
export const utcTimestamp = -1;

/** Writes the columns that have a value, as an object. Returns their number. */
export function writeRow(
  out: ByteWriter,
  view: DataView,
  columns: readonly Column[],
  tuple: Tuple,
): number {
  let count = 0;
  out.byte(char.open);
  for (let i = 0; i < columns.length; i++) {
    const { index, label, labelBytes, type } = columns[i]!;
    const at = tuple[index]!;
    if (at === notSent) continue;
    out.range(label, count++ === 0 ? 1 : 0, labelBytes);
    writeCell(out, type, view, at);
  }
  out.byte(char.close);
  return count;
}

/** `at` is an entry of a tuple. */
export function writeCell(
  out: ByteWriter,
  type: number,
  view: DataView,
  at: number,
): void {
  if (at === sqlNull) out.text("null");
  else writeValue(out, type, view, at + 4, at + 4 + view.getInt32(at));
}

function writeValue(
  out: ByteWriter,
  type: number,
  view: DataView,
  start: number,
  end: number,
): void {
  switch (type) {
    case 16: // boolean
      return void out.text(view.getUint8(start) === char.t ? "true" : "false");
    case 20: // bigint
    case 21: // smallint
    case 23: // integer
    case 3802: // jsonb
      return void out.range(view, start, end);
    case 700: // real
    case 701: // double precision
    case 1700: // numeric
      // NaN and Infinity end with a letter.
      if (view.getUint8(end - 1) > 57) break;
      return void out.range(view, start, end);
    case 114: // json
      return writeOneLine(out, view, start, end);
    case 1114: // timestamp
    case 1184: // timestamp with time zone
      return writeTimestamp(out, view, start, end);
    case utcTimestamp:
      return writeUtcTimestamp(out, view, start, end);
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

/** The first space becomes `T`, and the zone `+00` becomes `Z`. */
function writeTimestamp(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
): void {
  const bytes = out.reserve(end - start + 2);
  let to = out.length;
  bytes[to++] = char.quote;
  for (let at = start, spaces = 0; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte === char.plus && view.getUint16(at + 1) === 0x3030) {
      bytes[to++] = char.Z;
      at += 2;
    } else bytes[to++] = byte === char.space && spaces++ === 0 ? char.T : byte;
  }
  bytes[to] = char.quote;
  out.length = to + 1;
}

function writeUtcTimestamp(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
): void {
  const last = view.getUint8(end - 1);
  // "infinity" has no zone, and " BC" follows the zone.
  if (last === char.y) return writeJsonString(out, view, start, end);
  const zoneAt = last === char.C ? end - 3 : end;
  let at = out.byte(char.quote).length + 10;
  const { bytes } = out.range(view, start, zoneAt);
  while (bytes[at] !== char.space) at++;
  bytes[at] = char.T;
  out.byte(char.Z);
  if (zoneAt < end) out.range(view, zoneAt, end);
  out.byte(char.quote);
}
