/** Writes the rows of changes and queries as JSON. `cell_json.ts` has the form of each value. */
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import {
  type CellForm,
  writeCellJson,
} from "../../../core/records/cell_json.ts";
import { writeJsonString } from "../../../core/records/json/json_string.ts";
import { type Column, notSent, sqlNull, type Tuple } from "../wire/pgoutput.ts";

const char = {
  space: 32,
  quote: 34,
  C: 67,
  T: 84,
  Z: 90,
  y: 121,
  open: 123,
  close: 125,
};

/** Stands for the type of a timestamp that is in UTC, and has no zone in its text. */
export const utcTimestamp = -1;
const jsonb = 3802;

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
  if (at === sqlNull) return void out.text("null");
  const start = at + 4, end = start + view.getInt32(at);
  // The server writes `jsonb` in one line.
  if (type === jsonb) out.range(view, start, end);
  else if (type === utcTimestamp) writeUtcTimestamp(out, view, start, end);
  else writeCellJson(out, cellFormOf(type), view, start, end);
}

/** The form of the texts of a type, by its id. */
export function cellFormOf(type: number): CellForm {
  switch (type) {
    case 16: // boolean
      return "boolean";
    case 20: // bigint
    case 21: // smallint
    case 23: // integer
    case 700: // real
    case 701: // double precision
    case 1700: // numeric
      return "number";
    case 114: // json
    case jsonb:
      return "json";
    case 1114: // timestamp
    case 1184: // timestamp with time zone
      return "timestamp";
    default:
      return "text";
  }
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
