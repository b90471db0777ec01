/**
 * Converts names of fields and enum values between messages and files. Files use the names of the
 * `.proto`, as its reference and the errors of routers do. Enum values are lower-case and have no
 * prefix: `STAGE_TYPE_SINK` is `sink`.
 */
import type { Enum, Field, Type } from "../../proto/declarations.ts";

/** A long list asks for the same few names of the schema again and again. */
const fieldNames = new Map<string, string>();

/** Converts `stageType` to the name in the `.proto`: `stage_type`. */
export function fieldName(camelCase: string): string {
  let name = fieldNames.get(camelCase);
  if (name === undefined) {
    name = camelCase.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    fieldNames.set(camelCase, name);
  }
  return name;
}

/** Finds the field called `name`, in snake_case or camelCase. */
export function fieldOf(type: Type, name: string): string | undefined {
  return type.fields.map(({ name }) => name).find((field) =>
    name === field || name === fieldName(field)
  );
}

/**
 * Whether a file must set the field. An empty pattern matches almost nothing, and is rarely meant.
 */
export function isRequired({ parent, name }: Field): boolean {
  return parent.name === "MetadataMatch" && name === "pattern";
}

/** Name of an enum value in files. Undefined if the enum does not have the number. */
export function valueName(type: Enum, value: number): string | undefined {
  const name = Object.keys(type.values).find((name) =>
    type.values[name] === value
  );
  return name?.slice(prefixOf(type).length).toLowerCase();
}

/** Names of all enum values in files, in the order of their numbers. */
function valueNames(type: Enum): string[] {
  return Object.values(type.values).map((value) => valueName(type, value)!);
}

/** The names that errors and editors suggest. A stored pipeline can have `on_error: test`, but a file cannot. */
export function offeredNames(type: Enum): string[] {
  const hidden = type.name === "ErrorPolicy" ? "test" : "unspecified";
  return valueNames(type).filter((name) => name !== hidden);
}

/** Finds the enum value called `name`, with or without prefix, in any case. */
export function enumValue(type: Enum, name: string): number | undefined {
  const upper = name.toUpperCase();
  return [upper, prefixOf(type) + upper]
    .filter((each) => Object.hasOwn(type.values, each))
    .map((each) => type.values[each])[0];
}

/** The common prefix of an enum's names, up to an underscore. */
function prefixOf(type: Enum): string {
  const [first = "", ...others] = Object.keys(type.values);
  let prefix = first.slice(0, first.lastIndexOf("_") + 1);
  while (prefix !== "" && !others.every((name) => name.startsWith(prefix))) {
    prefix = prefix.slice(0, prefix.lastIndexOf("_", prefix.length - 2) + 1);
  }
  return prefix;
}
