// Pure: no I/O, no clock, no randomness.
/**
 * The schema and the JSON that Debezium has by default for each type of PostgreSQL. A type that is not
 * listed here is a string with the server's text.
 */
import type { SourceColumn } from "../../../core/records/table_change.ts";
import {
  type ByType,
  type DataType,
  entryFor,
  type OtherType,
} from "../../shared/column_types/data_type.ts";
import { columnType } from "../../shared/column_types/postgres_types.ts";
import * as times from "./debezium_times.ts";
import type { Convert } from "./debezium_times.ts";

export interface DebeziumType {
  /** The schema of Kafka Connect, without `optional` and `field`. */
  readonly schema: object;
  readonly convert: Convert;
}

const string: Convert = (text) => JSON.stringify(text);
const integer: Convert = (text) =>
  /^-?(0|[1-9]\d*)$/.test(text) ? text : undefined;
const float: Convert = (text) =>
  /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i.test(text)
    ? text
    : /^(NaN|-?Infinity)$/.test(text)
    ? `"${text}"`
    : undefined;
const boolean: Convert = (text) =>
  /^(t|true|1)$/.test(text)
    ? "true"
    : /^(f|false|0)$/.test(text)
    ? "false"
    : undefined;

const plain = (type: string, convert: Convert): DebeziumType => ({
  schema: { type },
  convert,
});
const named = (
  type: string,
  name: string,
  convert: Convert,
  more?: object,
): DebeziumType => ({
  schema: { type, name: `io.debezium.${name}`, version: 1, ...more },
  convert,
});

/** The fields of a struct. A type that ends with "?" is optional. */
export function fieldsOf(types: Readonly<Record<string, string>>): object[] {
  return Object.entries(types).map(([field, type]) => (
    { type: type.replace("?", ""), optional: type.endsWith("?"), field }
  ));
}

export function debeziumType(column: SourceColumn): DebeziumType {
  return typeOf(columnType(column));
}

function typeOf(type: DataType): DebeziumType {
  if (type.kind === "list") return arrayOf(type.item);
  if (type.kind === "other") return otherType(type);
  if (type.kind === "decimal") {
    return decimal(type.scale, type.digits + type.scale);
  }
  const hasMs = type.kind === "time" && type.digits <= 3;
  return hasMs && entryFor(msTypes, type) ||
    (entryFor(types, type) ?? plainText);
}

function otherType({ name, size }: OtherType): DebeziumType {
  if (name === "bit varying") return bits(size, false);
  if (name !== "bit") return otherTypes.get(name) ?? plainText;
  return size === 1 ? plain("boolean", boolean) : bits(size, true);
}

/** Has one dimension that starts at 1. */
function arrayOf(itemType: DataType): DebeziumType {
  const { schema, convert } = typeOf(itemType);
  const item = itemType.kind === "other" && itemType.name === "box"
    ? /"[^"\\]*(?:\\.[^"\\]*)*"|[^;]+/gs
    : /"[^"\\]*(?:\\.[^"\\]*)*"|[^,]+/gs;
  return {
    schema: { type: "array", items: { ...schema, optional: true } },
    convert: (text, loses) => {
      const [, bounds, list] = /^(\[[-\d:]+\]=)?\{(?!\{)(.*)\}$/s.exec(text) ??
        [];
      if (list === undefined) return undefined;
      if (bounds) loses();
      const items = (list.match(item) ?? []).map((each) => {
        if (each === "NULL") return "null";
        const json = convert(unquoted(each), loses);
        if (json === undefined) loses();
        return json ?? "null";
      });
      return `[${items}]`;
    },
  };
}

function unquoted(text: string): string {
  return text.startsWith('"')
    ? text.slice(1, -1).replace(/\\(.)/gs, "$1")
    : text;
}

const bytes: Convert = (text) =>
  /^\\x[\da-f]*$/.test(text) && text.length % 2 === 0
    ? `"${Uint8Array.fromHex(text.slice(2)).toBase64()}"`
    : undefined;

const hstore: Convert = (text) => {
  const pairs = text.matchAll(
    /("[^"\\]*(?:\\.[^"\\]*)*")=>(NULL|"[^"\\]*(?:\\.[^"\\]*)*")/gs,
  );
  const json = (part: string) =>
    part === "NULL" ? "null" : JSON.stringify(unquoted(part));
  const members = Array.from(
    pairs,
    ([, name, value]) => `${json(name!)}:${json(value!)}`,
  );
  return members.length > 0 || text === ""
    ? JSON.stringify(`{${members}}`)
    : undefined;
};

function decimal(scale: number, precision?: number): DebeziumType {
  const parameters = {
    scale: `${scale}`,
    ...precision && { "connect.decimal.precision": `${precision}` },
  };
  return {
    schema: {
      type: "bytes",
      name: "org.apache.kafka.connect.data.Decimal",
      version: 1,
      parameters,
    },
    convert: (text, loses) => {
      const number = decimalOf(text);
      if (!number) return undefined;
      const { unscaled } = number,
        factor = 10n ** BigInt(Math.abs(scale - number.scale));
      if (scale >= number.scale) return signedBytes(unscaled * factor);
      if (unscaled % factor !== 0n) loses();
      return signedBytes(unscaled / factor);
    },
  };
}

const variableDecimal = named(
  "struct",
  "data.VariableScaleDecimal",
  (text) => {
    const number = decimalOf(text);
    return number &&
      `{"scale":${number.scale},"value":${signedBytes(number.unscaled)}}`;
  },
  {
    doc: "Variable scaled decimal",
    fields: fieldsOf({ scale: "int32", value: "bytes" }),
  },
);

/** A function can write a number with an exponent. */
function decimalOf(
  text: string,
): { unscaled: bigint; scale: number } | undefined {
  const parts = /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d{1,3}))?$/i.exec(text);
  if (!parts) return undefined;
  const [, whole, fraction = "", exponent = 0] = parts;
  return {
    unscaled: BigInt(whole + fraction),
    scale: fraction.length - Number(exponent),
  };
}

/** The shortest two's complement, with the high byte first. */
function signedBytes(value: bigint): string {
  const size = ((value < 0n ? ~value : value).toString(2).length >> 3) + 1;
  const hex = BigInt.asUintN(8 * size, value).toString(16).padStart(
    2 * size,
    "0",
  );
  return `"${Uint8Array.fromHex(hex).toBase64()}"`;
}

/** A number with the low byte first. Its leading zeros are lost, unless the type has a fixed length. */
function bits(length: number | undefined, isFixed: boolean): DebeziumType {
  const convert: Convert = (text, loses) => {
    if (/[^01]/.test(text)) return undefined;
    if (text.startsWith("0") && !(isFixed && length)) loses();
    const hex = text.includes("1") ? BigInt(`0b${text}`).toString(16) : "";
    return `"${
      Uint8Array.fromHex(hex.length % 2 ? `0${hex}` : hex).reverse().toBase64()
    }"`;
  };
  return named("bytes", "data.Bits", convert, {
    parameters: { length: `${length ?? 2 ** 31 - 1}` },
  });
}

/** The JSON of each number in a text such as `(1,2)`. */
function coordinates(
  text: string,
  count: number,
): readonly string[] | undefined {
  const all = text.slice(1, -1).split(",").map((each) => float(each, () => {}));
  return all.length === count && all.every((each) => each !== undefined)
    ? all
    : undefined;
}

const point = named(
  "struct",
  "data.geometry.Point",
  (text) => {
    const [x, y] = coordinates(text, 2) ?? [];
    if (x === undefined) return undefined;
    // Well-known binary: the order of bytes, the kind of the shape, and its numbers.
    const wkb = new Uint8Array(21).fill(1, 0, 2),
      view = new DataView(wkb.buffer);
    view.setFloat64(5, Number(JSON.parse(x)), true);
    view.setFloat64(13, Number(JSON.parse(y!)), true);
    return `{"x":${x},"y":${y},"wkb":"${wkb.toBase64()}","srid":null}`;
  },
  {
    doc: "Geometry (POINT)",
    fields: fieldsOf({
      x: "double",
      y: "double",
      wkb: "bytes?",
      srid: "int32?",
    }),
  },
);

const line = named(
  "struct",
  "data.geometry.Line",
  (text) => {
    const [a, b, c] = coordinates(text, 3) ?? [];
    return a && `{"a":${a},"b":${b},"c":${c}}`;
  },
  {
    doc: "Geometry (LINE)",
    fields: fieldsOf({ a: "double", b: "double", c: "double" }),
  },
);

const plainText = plain("string", string), cents = decimal(2);
const money: Convert = (text, loses) =>
  cents.convert(text.replace(/[$,]/g, ""), loses);

const types: ByType<DebeziumType> = {
  boolean: plain("boolean", boolean),
  short: plain("int16", integer),
  int: plain("int32", integer),
  long: plain("int64", integer),
  float: plain("float", float),
  double: plain("double", float),
  bigDecimal: variableDecimal,
  bytes: plain("bytes", bytes),
  json: named("string", "data.Json", string),
  uuid: named("string", "data.Uuid", string),
  date: named("int32", "time.Date", times.date),
  local: named("int64", "time.MicroTimestamp", times.timestamp(1)),
  instant: named("string", "time.ZonedTimestamp", times.zonedTimestamp),
  clock: named("int64", "time.MicroTime", times.time(1)),
  zonedClock: named("string", "time.ZonedTime", times.zonedTime),
};
/** For the times that have at most three digits after the seconds. */
const msTypes: ByType<DebeziumType> = {
  local: named("int64", "time.Timestamp", times.timestamp(1_000)),
  clock: named("int32", "time.Time", times.time(1_000)),
};
const otherTypes = new Map<string, DebeziumType>([
  ["oid", plain("int64", integer)],
  ["money", { schema: cents.schema, convert: money }],
  ["hstore", named("string", "data.Json", hstore)],
  ["xml", named("string", "data.Xml", string)],
  ["ltree", named("string", "data.Ltree", string)],
  ["tsvector", named("string", "data.Tsvector", string)],
  ["interval", named("int64", "time.MicroDuration", times.interval)],
  ["point", point],
  ["line", line],
]);
