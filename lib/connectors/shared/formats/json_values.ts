/** Writes the values of binary formats as JSON, with all their digits and without an object. */
import { isUtf8 } from "node:buffer";
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import type { JsonSource } from "../../../core/records/json/json_scan.ts";
import { escapes } from "../../../core/records/json/json_string.ts";
import { decimalDigitsMax } from "./limits.ts";
import { Misfit } from "./misfit.ts";

const quote = 0x22;
const hexDigits = new TextEncoder().encode("0123456789abcdef");

/** Throws a Misfit unless the bytes are UTF-8. */
export function writeString(
  out: ByteWriter,
  { bytes, view }: JsonSource,
  start: number,
  end: number,
): void {
  out.byte(quote);
  let copied = start;
  for (let at = start; at < end;) {
    while (at + 4 <= end && isPlain(view.getInt32(at, true))) at += 4;
    if (at === end) break;
    const byte = bytes[at]!;
    if (byte > 127) {
      at = characterEnd(bytes, at, end);
      continue;
    }
    const escape = escapes[byte];
    if (escape !== undefined) {
      out.range(view, copied, at).text(escape);
      copied = at + 1;
    }
    at++;
  }
  out.range(view, copied, end).byte(quote);
}

/** True if four bytes are ASCII without a quote, a control character and a backslash. */
function isPlain(word: number): boolean {
  const borrows = (word ^ 0x02020202) - 0x21212121 |
    (word ^ 0x5c5c5c5c) - 0x01010101;
  return ((borrows | word) & 0x80808080) === 0;
}

function characterEnd(bytes: Uint8Array, at: number, end: number): number {
  const first = bytes[at]!;
  const next = at + (first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4);
  let isValid = next <= end && first >= 0xc2;
  for (let k = at + 1; isValid && k < next; k++) isValid = bytes[k]! >> 6 === 2;
  // Only these first bytes restrict the second byte.
  if (isValid && (first === 0xe0 || first === 0xed || first >= 0xf0)) {
    isValid = isUtf8(bytes.subarray(at, next));
  }
  if (isValid) return next;
  throw new Misfit("is a text that is not UTF-8");
}

export function writeBytes(out: ByteWriter, bytes: Uint8Array): void {
  out.byte(quote).text(bytes.toBase64()).byte(quote);
}

/** Writes the 16 bytes from `start` on. */
export function writeUuidText(
  out: ByteWriter,
  bytes: Uint8Array,
  start: number,
): void {
  out.byte(quote);
  for (let n = 0; n < 16; n++) {
    const byte = bytes[start + n]!;
    if (n >= 4 && n <= 10 && n % 2 === 0) out.byte(0x2d);
    out.byte(hexDigits[byte >> 4]!).byte(hexDigits[byte & 15]!);
  }
  out.byte(quote);
}

export function writeInteger(out: ByteWriter, value: number | bigint): void {
  if (typeof value === "bigint") out.text(`${value}`);
  else if (value < 0) out.byte(0x2d).decimal(-value);
  else out.decimal(value);
}

/** JSON has no number for NaN and the infinities, so they are texts. */
export function writeDouble(out: ByteWriter, value: number): void {
  if (!Number.isFinite(value)) out.text(`"${value}"`);
  else out.text(Object.is(value, -0) ? "-0.0" : `${value}`);
}

/** Writes few digits that give the same float of 32 bits: 0.1, not 0.10000000149011612. */
export function writeFloat(out: ByteWriter, value: number): void {
  for (let digits = 6; digits <= 9 && value !== 0; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return writeDouble(out, short);
  }
  writeDouble(out, value);
}

/** The number `unscaled` / 10^`scale`, with trailing zeros. */
export function decimalText(unscaled: number | bigint, scale: number): string {
  if (scale <= 0) return scale === 0 ? `${unscaled}` : `${unscaled}e${-scale}`;
  const sign = unscaled < 0 ? "-" : "";
  const digits = `${unscaled}`.slice(sign.length).padStart(scale + 1, "0");
  return `${sign}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** Reads a two's complement with the high byte first. */
export function signedInteger(
  bytes: Uint8Array,
  start: number,
  end: number,
): number | bigint {
  const size = end - start;
  if (size > decimalDigitsMax / 2) {
    throw new Misfit(`is a decimal of more than ${decimalDigitsMax} digits`);
  }
  if (size > 6) {
    const hex = bytes.subarray(start, end).toHex();
    return BigInt.asIntN(8 * size, BigInt(`0x${hex}`));
  }
  let value = size === 0 ? 0 : bytes[start]! << 24 >> 24;
  for (let at = start + 1; at < end; at++) value = 256 * value + bytes[at]!;
  return value;
}
