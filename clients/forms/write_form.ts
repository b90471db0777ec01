/**
 * Converts a message to the values of a file, with the field names and the order of the `.proto`.
 * Reading the file gives the same message.
 */
import { Enum, type Field, Type } from "../../proto/declarations.ts";
import type { Duration, Timestamp } from "../../proto/messages/google.ts";
import { writeDuration, writeTimestamp } from "../../proto/time_text.ts";
import { fieldName, isRequired, valueName } from "./form_names.ts";
import { shortFormOf } from "./short_forms.ts";

/** A value in YAML or JSON. A bigint is an integer of any size. */
export type Form =
  | string
  | number
  | bigint
  | boolean
  | readonly Form[]
  | { readonly [name: string]: Form };

/**
 * Converts `message` of `type`. Fields with their default are left out, unless `whole` is set for
 * programs that expect every field.
 */
export function writeForm(type: Type, message: object, whole = false): Form {
  if (type.fullName === "google.protobuf.Duration") {
    return writeDuration(message as Duration);
  }
  if (type.fullName === "google.protobuf.Timestamp") {
    return writeTimestamp(message as Timestamp);
  }
  const short = shortFormOf(type, message);
  if (short !== undefined) return short;
  const form: { [name: string]: Form } = {};
  for (const field of type.fields) {
    const value = (message as { [name: string]: unknown })[field.name];
    if (value === undefined || !whole && isDefault(field, value)) continue;
    form[fieldName(field.name)] = writeField(field, value, whole);
  }
  return form;
}

function writeField(field: Field, value: unknown, whole: boolean): Form {
  if (field.keyType) {
    // Sorted by name: a map has no order, and equal messages must give equal files.
    return Object.fromEntries(
      Object.entries(value as object).toSorted(([a], [b]) => a < b ? -1 : 1)
        .map(([key, each]) => [key, writeValue(field, each, whole)]),
    );
  }
  if (field.repeated) {
    return (value as unknown[]).map((each) => writeValue(field, each, whole));
  }
  return writeValue(field, value, whole);
}

function writeValue(
  { resolvedType, type }: Field,
  value: unknown,
  whole: boolean,
): Form {
  if (resolvedType instanceof Type) {
    return writeForm(resolvedType, value as object, whole);
  }
  if (resolvedType instanceof Enum) {
    return valueName(resolvedType, value as number) ?? value as number;
  }
  if (value instanceof Uint8Array) return value.toBase64();
  return type === "float" ? shortestFloat(value as number) : value as Form;
}

/** An optional field has no default, so it is always written if set. */
function isDefault(field: Field, value: unknown): boolean {
  if (isRequired(field)) return false;
  if (field.repeated) return (value as unknown[]).length === 0;
  if (field.keyType) {
    return Object.keys(value as object).length === 0;
  }
  if (field.oneof || field.resolvedType instanceof Type) return false;
  return value === "" || value === false || value === 0n ||
    Object.is(value, 0) || value instanceof Uint8Array && value.length === 0;
}

/** The shortest decimal for the same float: 1.1 instead of 1.100000023841858. */
function shortestFloat(value: number): number {
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}
