/** Writes numbers, dates and bytes as the payloads of the `postgres` source have them. */
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import { bigEndian, DamagedBinlog } from "./bytes.ts";
import { digitBytes } from "./table_map.ts";

const char = { minus: 45, point: 46, zero: 48, colon: 58 };
const powers = Array.from({ length: 10 }, (_, n) => 10 ** n);
const monthDays = [0, 31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
const hexPairs = Uint16Array.from({ length: 256 }, (_, byte) => {
  const pair = byte.toString(16).padStart(2, "0");
  return pair.charCodeAt(0) << 8 | pair.charCodeAt(1);
});

export function doubleText(value: number): string {
  if (!Number.isFinite(value)) throw new DamagedBinlog(`a number is ${value}`);
  return Object.is(value, -0) ? "-0" : `${value}`;
}

/** The shortest text that gives this value of 32 bits. */
export function floatText(value: number): string {
  for (let digits = 6; digits < 9 && value !== 0; digits++) {
    const near = Number(value.toPrecision(digits));
    if (Math.fround(near) === value) return doubleText(near);
  }
  return doubleText(value && Number(value.toPrecision(9)));
}

/** MySQL also stores `0000-00-00`, `2024-00-10` and `2024-02-30`. */
export function isRealDate(year: number, month: number, day: number): boolean {
  if (year < 1 || day < 1 || !(day <= monthDays[month]!)) return false;
  return month !== 2 || day < 29 ||
    year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
}

/** Writes a JSON string such as `"\\x00ff"`. Zeros fill it up to `size` bytes. */
export function writeHex(
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
  size = 0,
): void {
  out.text('"\\\\x').reserve(2 * (end - start));
  const target = out.view;
  let to = out.length;
  for (let at = start; at < end; at++, to += 2) {
    target.setUint16(to, hexPairs[view.getUint8(at)]!);
  }
  out.length = to;
  for (let n = end - start; n < size; n++) out.text("00");
  out.text('"');
}

/** Writes up to nine digits, with zeros before them. */
export function writeDigits(
  out: ByteWriter,
  value: number,
  count: number,
): ByteWriter {
  if (!(value >= 0 && value < powers[count]!)) {
    throw new DamagedBinlog(`${value} does not have ${count} digits`);
  }
  const bytes = out.reserve(count), start = out.length;
  for (let at = start + count - 1, rest = value | 0; at >= start; at--) {
    const next = rest / 10 | 0;
    bytes[at] = char.zero + rest - next * 10;
    rest = next;
  }
  out.length = start + count;
  return out;
}

export function writeDate(
  out: ByteWriter,
  year: number,
  month: number,
  day: number,
): ByteWriter {
  writeDigits(out, year, 4).byte(char.minus);
  writeDigits(out, month, 2).byte(char.minus);
  return writeDigits(out, day, 2);
}

/** `clock` has the hours above six bits each of minutes and seconds. Writes `digits` digits of the fraction. */
export function writeClock(
  out: ByteWriter,
  clock: number,
  micros: number,
  digits: number,
): ByteWriter {
  writeDigits(out, clock >> 12, clock >> 12 < 100 ? 2 : 3).byte(char.colon);
  writeDigits(out, clock >> 6 & 63, 2).byte(char.colon);
  writeDigits(out, clock & 63, 2);
  if (digits > 0) {
    writeDigits(out.byte(char.point), micros, 6).length -= 6 - digits;
  }
  return out;
}

/** Groups of nine digits go outwards from the point. A negative number has all bits inverted. */
export function writeDecimal(
  out: ByteWriter,
  view: DataView,
  start: number,
  precision: number,
  scale: number,
): void {
  const isNegative = view.getUint8(start) < 128;
  if (isNegative) out.byte(char.minus);
  const first = out.length;
  for (let at = start, left = precision; left > 0;) {
    const whole = left - scale;
    const count = whole > 0 ? whole % 9 || 9 : Math.min(left, 9);
    const size = digitBytes[count]!, unused = 32 - 8 * size;
    let bits = bigEndian(view, at, size) << unused;
    if (at === start) bits ^= 1 << 31;
    const group = (isNegative ? ~bits : bits) >>> unused;
    if (whole === 0) out.text(out.length === first ? "0." : ".");
    if (out.length > first) writeDigits(out, group, count);
    else if (group > 0) out.decimal(group);
    at += size;
    left -= count;
  }
  if (out.length === first) out.byte(char.zero);
}
