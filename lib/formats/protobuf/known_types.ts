/** The types that registries know without a reference, and the plain JSON that some of them have. */
import type { ByteWriter } from "../../data/byte_writer.ts";
import { decimalText, signedInteger } from "../json_values.ts";
import { decimalDigitsMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import { timeOf, writeTime } from "../times.ts";
import {
  bytesOf,
  decimalOf,
  integerOf,
  isMembers,
  type Members,
  scaleOf,
  signedBytes,
  unscaledOf,
} from "../typed_values.ts";

const wrappers = Object.entries({
  ...{ Double: "double", Float: "float", Int64: "int64", UInt64: "uint64" },
  ...{ Int32: "int32", UInt32: "uint32", Bool: "bool", String: "string" },
  Bytes: "bytes",
}).map(([name, type]) => [`${name}Value`, type] as const);

export const knownFiles: readonly string[] = [
  `google.protobuf;
  message Timestamp { int64 seconds = 1; int32 nanos = 2; }
  message Duration { int64 seconds = 1; int32 nanos = 2; }
  message Empty {}
  message Any { string type_url = 1; bytes value = 2; }
  message FieldMask { repeated string paths = 1; }
  message Struct { map<string, Value> fields = 1; }
  message ListValue { repeated Value values = 1; }
  enum NullValue { NULL_VALUE = 0; }
  message Value { oneof kind {
    NullValue null_value = 1; double number_value = 2; string string_value = 3;
    bool bool_value = 4; Struct struct_value = 5; ListValue list_value = 6;
  } }
  ${wrappers.map(([a, b]) => `message ${a} { ${b} value = 1; }`).join("\n")}`,
  `google.type;
  message Date { int32 year = 1; int32 month = 2; int32 day = 3; }
  message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }
  message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }
  message LatLng { double latitude = 1; double longitude = 2; }
  message Decimal { string value = 1; }`,
  `confluent.type;
  message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }`,
].map((rest) => `syntax = "proto3"; package ${rest}`);

export function isKnownFile(name: string): boolean {
  return /^(google\/(protobuf|type)|confluent)\//.test(name);
}

export interface PlainForm {
  /** The fields of the message for a JSON value. */
  fieldsOf(value: unknown): Members;
  /** Writes the JSON for the fields. Without it, the JSON is that of the one field that is set. */
  write?(out: ByteWriter, fields: Members): void;
}

const billion = 1_000_000_000n;

const timestamp: PlainForm = {
  fieldsOf(value) {
    const all = timeOf(value, { form: "instant", digits: 9 });
    const nanos = (all % billion + billion) % billion;
    return { seconds: `${(all - nanos) / billion}`, nanos: `${nanos}` };
  },
  write(out, fields) {
    const all = nanosIn(fields), digits = digitsOf(all);
    const count = all / 10n ** BigInt(9 - digits);
    const start = out.length;
    writeTime(out, count, { form: "instant", digits });
    if (out.bytes[start] === 0x22) return;
    throw Misfit.of("must be a time of the years 1 to 9999", fields);
  },
};

const duration: PlainForm = {
  fieldsOf(value) {
    const all = typeof value === "string" && value.endsWith("s")
      ? unscaledOf(value.slice(0, -1), 9)
      : undefined;
    if (all === undefined) throw Misfit.of('must be such as "1.5s"', value);
    return { seconds: `${all / billion}`, nanos: `${all % billion}` };
  },
  write(out, fields) {
    const all = nanosIn(fields), digits = digitsOf(all);
    out.text(`"${decimalText(all / 10n ** BigInt(9 - digits), digits)}s"`);
  },
};

function nanosIn({ seconds, nanos }: Members): bigint {
  return BigInt(integerOf(seconds, 64)) * billion +
    BigInt(integerOf(nanos, 32));
}

function digitsOf(nanos: bigint): 0 | 3 | 6 | 9 {
  return ([0, 3, 6] as const).find((digits) =>
    nanos % 10n ** BigInt(9 - digits) === 0n
  ) ?? 9;
}

const decimal: PlainForm = {
  fieldsOf(value) {
    const scale = Math.min(scaleOf(value), decimalDigitsMax);
    const unscaled = decimalOf(value, decimalDigitsMax, scale);
    return { value: signedBytes(unscaled).toBase64(), scale };
  },
  write(out, fields) {
    const bytes = bytesOf(fields.value), scale = Number(fields.scale);
    if (!(Math.abs(scale) <= decimalDigitsMax)) {
      throw Misfit.of(`must have a scale up to ${decimalDigitsMax}`, scale);
    }
    out.text(decimalText(signedInteger(bytes, 0, bytes.length), scale));
  },
};

function valueFields(value: unknown): Members {
  if (value === null) return { null_value: 0 };
  if (Array.isArray(value)) return { list_value: value };
  if (isMembers(value)) return { struct_value: value };
  if (typeof value === "string") return { string_value: value };
  if (typeof value === "boolean") return { bool_value: value };
  return { number_value: value };
}

/** The one type for which null is a value, and not a missing field. */
export const anyValue = "google.protobuf.Value";

export const plainForms: ReadonlyMap<string, PlainForm> = new Map([
  ["google.protobuf.Timestamp", timestamp],
  ["google.protobuf.Duration", duration],
  ["confluent.type.Decimal", decimal],
  [anyValue, { fieldsOf: valueFields }],
  ["google.protobuf.Struct", { fieldsOf: (fields) => ({ fields }) }],
  ["google.protobuf.ListValue", { fieldsOf: (values) => ({ values }) }],
  ...wrappers.map(([name]): [string, PlainForm] => [
    `google.protobuf.${name}`,
    { fieldsOf: (value) => ({ value }) },
  ]),
]);
