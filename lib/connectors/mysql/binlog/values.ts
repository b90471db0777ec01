/** Chooses for each column its type in PostgreSQL, and a function that writes its values as JSON. */
import { inflateRawSync, inflateSync } from "node:zlib";
import { messageOf } from "../../../base/errors.ts";
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { writeJsonString } from "../../../core/records/json/json_string.ts";
import { decimalName, typeNames } from "../type_names.ts";
import { bigEndian, Bytes, DamagedBinlog, littleEndian } from "./bytes.ts";
import type { Charset } from "./charsets.ts";
import { writeJson } from "./json_value.ts";
import { type MapColumn, Type } from "./table_map.ts";
import {
  doubleText,
  floatText,
  isRealDate,
  writeClock,
  writeDate,
  writeDecimal,
  writeHex,
} from "./value_text.ts";

/** Returns false, and writes nothing, for a date that no calendar has. */
export type WriteValue = (
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
) => unknown;

export interface ValueForm {
  readonly type: string;
  readonly write: WriteValue;
}

const char = { quote: 34, minus: 45, point: 46, zero: 48, T: 84, Z: 90 };
/** Microseconds in the unit of a fraction of 0 to 3 bytes. */
const fractionUnits = [0, 10_000, 100, 1];
const scratch = new ByteWriter();

/** `declared` is the type in MariaDB's catalog. Its binlog has `binary` in place of `uuid`, `inet4` and `inet6`. */
export function valueFormOf(
  column: MapColumn,
  charset: Charset,
  declared?: string,
): ValueForm {
  const { type, length, scale, size } = column;
  const form = (type: string, write: WriteValue) => ({ type, write });
  switch (type) {
    case Type.Tiny:
    case Type.Short:
    case Type.Int24:
    case Type.Long:
    case Type.LongLong:
      return integerForm(column);
    case Type.Year:
      return form(typeNames.short, (out, view, at) => {
        out.decimal(view.getUint8(at) && 1900 + view.getUint8(at));
      });
    case Type.Bit:
      return form(
        length < 64 ? typeNames.long : typeNames.ulong,
        (out, view, at) => {
          if (size < 7) out.decimal(bigEndian(view, at, size));
          else {
            const high = BigInt(bigEndian(view, at, size - 4)) << 32n;
            out.text(`${high | BigInt(view.getUint32(at + size - 4))}`);
          }
        },
      );
    case Type.Float:
      return form(typeNames.float, (out, view, at) => {
        out.text(floatText(view.getFloat32(at, true)));
      });
    case Type.Double:
      return form(typeNames.double, (out, view, at) => {
        out.text(doubleText(view.getFloat64(at, true)));
      });
    case Type.Decimal:
      return form(decimalName(length, scale), (out, view, at) => {
        writeDecimal(out, view, at, length, scale);
      });
    case Type.Date:
      return form(typeNames.date, writeDay);
    case Type.Datetime:
      return form(typeNames.local, writeDatetime);
    case Type.Timestamp:
      return form(typeNames.instant, writeTimestamp);
    case Type.Time:
      return form(typeNames.interval, timeWriter(length));
    case Type.Json:
      return form(typeNames.json, (out, view, at, end) => {
        writeJson(out, new Bytes(view, at, end));
      });
    case Type.Enum:
    case Type.Set:
      return choiceForm(column, charset);
    case Type.CompressedBlob:
    case Type.CompressedVarchar:
      return compressedForm(textForm(charset));
    case Type.Char:
      if (charset === "binary") return binaryForm(length, declared);
      return textForm(charset);
    default:
      return textForm(charset);
  }
}

function integerForm({ size, isUnsigned }: MapColumn): ValueForm {
  const bits = 8 * size + Number(isUnsigned), unused = 32 - 8 * size;
  const type = bits <= 16
    ? typeNames.short
    : bits <= 32
    ? typeNames.int
    : typeNames.long;
  const signed = (out: ByteWriter, value: number): unknown =>
    value < 0 ? out.byte(char.minus).decimal(-value) : out.decimal(value);
  const write: WriteValue = size === 8
    ? (out, view, at) => {
      const high = view.getInt32(at + 4, true);
      if (high < 2 ** 20 && high >= (isUnsigned ? 0 : -(2 ** 20))) {
        signed(out, high * 2 ** 32 + view.getUint32(at, true));
      } else if (isUnsigned) out.text(`${view.getBigUint64(at, true)}`);
      else out.text(`${view.getBigInt64(at, true)}`);
    }
    : (out, view, at) => {
      const value = littleEndian(view, at, size);
      signed(out, isUnsigned ? value : value << unused >> unused);
    };
  return { type: bits > 64 ? typeNames.ulong : type, write };
}

const writeDay: WriteValue = (out, view, at) => {
  const bits = littleEndian(view, at, 3);
  const year = bits >> 9, month = bits >> 5 & 15, day = bits & 31;
  return isRealDate(year, month, day) &&
    writeDate(out.byte(char.quote), year, month, day).byte(char.quote);
};

const writeDatetime: WriteValue = (out, view, at, end) => {
  const days = bigEndian(view, at, 3) >> 1 & 0x3fffff, months = days >> 5;
  const year = months / 13 | 0, month = months % 13, day = days & 31;
  if (!isRealDate(year, month, day)) return false;
  writeDate(out.byte(char.quote), year, month, day);
  const clock = view.getInt32(at + 1) & 0x1ffff;
  return writeTimeOfDay(out, clock, view, at + 5, end).byte(char.quote);
};

const writeTimestamp: WriteValue = (out, view, at, end) => {
  const seconds = view.getUint32(at), inDay = seconds % 86_400;
  if (seconds === 0 && bigEndian(view, at + 4, end - at - 4) === 0) {
    return false;
  }
  // The years start in March, and count from 1600, so each leap day ends its year.
  const days = (seconds - inDay) / 86_400 + 135_080;
  const leapDays = (days / 1460 | 0) - (days / 36_524 | 0) +
    (days / 146_096 | 0);
  const years = (days - leapDays) / 365 | 0;
  const inYear = days -
    (365 * years + (years >> 2) - (years / 100 | 0) + (years / 400 | 0));
  const month = (5 * inYear + 2) / 153 | 0;
  writeDate(
    out.byte(char.quote),
    1600 + years + Number(month > 9),
    (month + 2) % 12 + 1,
    inYear - ((153 * month + 2) / 5 | 0) + 1,
  );
  const clock = inDay / 3600 << 12 | inDay / 60 % 60 << 6 | inDay % 60;
  return writeTimeOfDay(out, clock, view, at + 4, end).text('Z"');
};

/** The fraction is between `at` and `end`. It loses its last zeros. */
function writeTimeOfDay(
  out: ByteWriter,
  clock: number,
  view: DataView,
  at: number,
  end: number,
): ByteWriter {
  const micros = bigEndian(view, at, end - at) * fractionUnits[end - at]!;
  const { bytes } = writeClock(out.byte(char.T), clock, micros, micros && 6);
  while (micros > 0 && bytes[out.length - 1] === char.zero) out.length--;
  return out;
}

function timeWriter(digits: number): WriteValue {
  const size = digits + 1 >> 1, unit = 256 ** size;
  return (out, view, at) => {
    const signed = bigEndian(view, at, 3 + size) - 2 ** 23 * unit;
    const value = Math.abs(signed);
    const micros = value % unit * fractionUnits[size]!;
    out.text(signed < 0 ? '"-' : '"');
    writeClock(out, Math.floor(value / unit), micros, digits).byte(char.quote);
  };
}

function textForm(charset: Charset): ValueForm {
  if (charset === "binary") return { type: typeNames.bytes, write: writeHex };
  if (charset === "utf8") {
    return { type: typeNames.text, write: writeJsonString };
  }
  const write: WriteValue = (out, view, start, end) => {
    scratch.length = 0;
    charset(scratch, view, start, end);
    writeJsonString(out, scratch.view, 0, scratch.length);
    if (scratch.length > 65_536) scratch.free();
  };
  return { type: typeNames.text, write };
}

/** The number of an enum counts from 1, and 0 is the empty text. A set has a bit for each label. */
function choiceForm({ type, labels }: MapColumn, charset: Charset): ValueForm {
  const texts = labels.map((label) => {
    const out = new ByteWriter();
    const { write } = textForm(charset === "binary" ? "utf8" : charset);
    write(out, viewOf(label), 0, label.length);
    return viewOf(out.written.slice(1, -1));
  });
  const add = (out: ByteWriter, n: number): void => {
    const text = texts[n];
    if (!text) throw new DamagedBinlog(`a column has no label ${n + 1}`);
    out.range(text, 0, text.byteLength);
  };
  const write: WriteValue = (out, view, at, end) => {
    const start = out.byte(char.quote).length;
    if (type === Type.Enum) {
      const number = littleEndian(view, at, end - at);
      if (number > 0) add(out, number - 1);
    } else {
      for (let n = 0; n < 8 * (end - at); n++) {
        if ((view.getUint8(at + (n >> 3)) >> (n & 7) & 1) === 0) continue;
        add(out.length > start ? out.text(",") : out, n);
      }
    }
    out.byte(char.quote);
  };
  return { type: typeNames.text, write };
}

/** The binlog omits the last zeros of a `binary`. */
function binaryForm(size: number, declared: string | undefined): ValueForm {
  const print = size === 4
    ? declared === "inet4" && ((bytes: Uint8Array) => bytes.join("."))
    : size === 16 &&
      (declared === "uuid" ? uuidText : declared === "inet6" && inet6Text);
  if (!print) {
    const write: WriteValue = (out, view, start, end) =>
      writeHex(out, view, start, end, size);
    return { type: typeNames.bytes, write };
  }
  const write: WriteValue = (out, view, start, end) => {
    const bytes = new Uint8Array(size);
    bytes.set(new Bytes(view, start, end).take().subarray(0, size));
    out.text(`"${print(bytes)}"`);
  };
  return { type: declared === "uuid" ? typeNames.uuid : typeNames.inet, write };
}

export function uuidText(bytes: Uint8Array): string {
  return bytes.toHex().replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** MariaDB shortens the first of the longest runs of zeros, also a single zero. */
function inet6Text(bytes: Uint8Array): string {
  const view = viewOf(bytes);
  const groups = Array.from({ length: 8 }, (_, n) => view.getUint16(2 * n));
  const text = `:${groups.map((group) => group.toString(16)).join(":")}:`;
  const [run] = [...text.matchAll(/:(?:0:)+/g)]
    .sort((a, b) => b[0].length - a[0].length);
  if (!run) return text.slice(1, -1);
  const zeros = run.index === 0 ? run[0].length >> 1 : 0;
  if (zeros === 6 || zeros === 5 && groups[5] === 0xffff) {
    return `::${zeros === 5 ? "ffff:" : ""}${bytes.subarray(12).join(".")}`;
  }
  const rest = text.slice(run.index + run[0].length, -1);
  return `${text.slice(1, Math.max(1, run.index))}::${rest}`;
}

/** A first byte of zero says that the value was too short to be compressed. */
function compressedForm({ type, write: plain }: ValueForm): ValueForm {
  const write: WriteValue = (out, view, start, end) => {
    if (start === end || view.getUint8(start) === 0) {
      return plain(out, view, Math.min(start + 1, end), end);
    }
    const value = inflated(new Bytes(view, start, end));
    return plain(out, value.view, 0, value.end);
  };
  return { type, write };
}

/** MariaDB's form for columns and events: flags, the length, and the data of zlib. */
export function inflated(input: Bytes): Bytes {
  const flags = input.uint(1), width = flags & 7;
  const size = bigEndian(input.view, input.skip(width), width);
  try {
    const inflate = flags & 8 ? inflateRawSync : inflateSync;
    const bytes = inflate(input.take(), { maxOutputLength: size || 1 });
    if (bytes.length === size) return new Bytes(viewOf(bytes));
    throw new Error(`it has ${bytes.length} of ${size} bytes`);
  } catch (error) {
    throw new DamagedBinlog(`zlib data cannot be read: ${messageOf(error)}`);
  }
}
