/** Writes cells as the JSON values that they stand for. */
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import { type DataType, isText } from "./data_type.ts";
import { booleanIn } from "./fitting.ts";
import { nonFiniteIn } from "./number_text.ts";

const quote = 0x22;

/** Writes a value that fits the type. Its digits stay. An empty cell is null, unless the type is a text. */
export function writeTyped(
  out: ByteWriter,
  type: DataType,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const from = start + 1, to = end - 1;
  if (bytes[start] !== quote || keepsStrings(type)) {
    copy(out, bytes, start, end);
  } else if (from === to) out.text("null");
  else if (type.kind === "boolean") out.text(`${booleanIn(bytes, from, to)}`);
  else if (type.kind === "time" || type.kind === "zonedClock") {
    const isDay = type.kind === "time" && type.form === "local" &&
      to - from === "2026-01-31".length;
    copy(out, bytes, start, to).text(isDay ? 'T00:00:00"' : '"');
  } else writeNumber(out, bytes, from, to);
}

function keepsStrings(type: DataType): boolean {
  const { kind } = type;
  return isText(type) || kind === "mixed" || kind === "json" ||
    kind === "bytes";
}

function writeNumber(
  out: ByteWriter,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const nonFinite = nonFiniteIn(bytes, start, end);
  if (nonFinite !== undefined) return void out.text(`"${nonFinite}"`);
  const first = bytes[start] === 0x2d ? start + 1 : start;
  if (first > start) out.byte(0x2d);
  if (bytes[first] === 0x2e) out.byte(0x30);
  copy(out, bytes, first, end);
}

function copy(
  out: ByteWriter,
  bytes: Uint8Array,
  start: number,
  end: number,
): ByteWriter {
  const target = out.reserve(end - start);
  for (let at = start; at < end; at++) target[out.length++] = bytes[at]!;
  return out;
}
