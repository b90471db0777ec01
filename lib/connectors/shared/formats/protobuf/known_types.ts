/** The plain JSON of the well-known types. */
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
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
import { wrappers } from "./known_files.ts";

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

export const anyMessage = "google.protobuf.Any";
export const nullValue = "google.protobuf.NullValue";
export const fieldMask = "google.protobuf.FieldMask";

/** The name of a field in Protobuf's JSON mapping. */
export function camelCase(name: string): string {
  return name.replace(/_+(.?)/g, (_, next) => next.toUpperCase());
}

/** The paths of a `FieldMask` in that mapping, such as `"id,shipTo.city"`. */
export function maskPaths(text: string): string[] {
  return text === ""
    ? []
    : text.split(",").map((path) =>
      path.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    );
}

/** True if the mapping puts this type into the member `value` of an `Any`. */
export function hasOwnForm(name: string): boolean {
  return plainForms.has(name) || name === anyMessage || name === fieldMask;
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
