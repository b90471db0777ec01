/**
 * Converts the values of a file to a message. All faults are reported at once, each with the path
 * of its field. Unknown names are refused with the nearest known one, as ignoring them would hide
 * typing errors.
 */
import { type FieldViolation, messageOf } from "../../base/errors.ts";
import { nearest } from "../../base/nearest.ts";
import { hasReference } from "../../connectors/shared/secrets/secret_references.ts";
import { Faults } from "../../core/topology/faults.ts";
import { codecOf, type MessageInit } from "../../../proto/codec.ts";
import { Enum, type Field, Type } from "../../../proto/declarations.ts";
import { messageDepthMax } from "../../../proto/wire.ts";
import {
  durationRule,
  readDuration,
  readTimestamp,
} from "../../../proto/time_text.ts";
import {
  enumValue,
  fieldName,
  fieldOf,
  isRequired,
  offeredNames,
} from "../../../clients/forms/form_names.ts";
import { fieldsOf, isMapping } from "../../../clients/forms/short_forms.ts";
import { readBeside } from "./files.ts";
import { type RequireGrant, withLocalValues } from "./setting_references.ts";

/** The message, or the faults of the form. */
export type ReadResult<T> =
  | { readonly kind: "read"; readonly message: T }
  | { readonly kind: "faulty"; readonly faults: readonly FieldViolation[] };

/**
 * Reads a message of `type` from YAML values whose integers are bigint. Field names may be in
 * snake_case or camelCase, and null means that the field is left out. `sourceOf` returns the value
 * at a path as typed in the file. Paths in the values are relative to `file`.
 */
export function readForm<T>(
  type: Type,
  form: unknown,
  sourceOf: SourceOf = () => undefined,
  file = "",
  requireGrant?: RequireGrant,
): ReadResult<T> {
  const faults = new Faults();
  const init = new FormReader(faults, sourceOf, file, requireGrant).message(
    type,
    form,
    "",
    0,
  );
  if (!faults.none) return { kind: "faulty", faults: faults.list() };
  const codec = codecOf<T>(type);
  // Encoding and decoding fills in the defaults.
  const message = codec.decode(codec.encode(init as MessageInit<T>));
  return { kind: "read", message };
}

type SourceOf = (path: string) => string | undefined;

class FormReader {
  readonly #faults: Faults;
  readonly #sourceOf: SourceOf;
  readonly #file: string;
  readonly #requireGrant: RequireGrant | undefined;

  constructor(
    faults: Faults,
    sourceOf: SourceOf,
    file: string,
    requireGrant?: RequireGrant,
  ) {
    this.#file = file;
    this.#requireGrant = requireGrant;
    this.#faults = faults;
    this.#sourceOf = sourceOf;
  }

  message(type: Type, form: unknown, path: string, depth: number): unknown {
    switch (type.fullName) {
      case "google.protobuf.Duration":
        return this.#text(form, path, durationRule, readDuration);
      case "google.protobuf.Timestamp":
        return this.#text(form, path, momentRule, readTimestamp);
    }
    if (depth > messageDepthMax) {
      this.#faults.addDescription(
        path,
        `must not be nested more than ${messageDepthMax} levels deep`,
      );
      return undefined;
    }
    if (!isMapping(form)) {
      return this.#fault(path, "must be a mapping", form);
    }
    const message: { [field: string]: unknown } = {};
    for (const [name, value] of Object.entries(form)) {
      const at = pathTo(path, name);
      const known = fieldOf(type, name);
      if (known === undefined) {
        this.#faults.addDescription(at, unknownField(type, name));
      } else if (Object.hasOwn(message, known)) {
        this.#faults.addDescription(at, "must be given once, in one spelling");
      } else if (value !== null && value !== undefined) {
        const field = type.field(known)!;
        message[known] = this.#field(field, value, at, depth);
      }
    }
    this.#checkOneofs(type, message, path);
    for (const field of type.fields) {
      if (!isRequired(field) || Object.hasOwn(message, field.name)) continue;
      this.#faults.addDescription(
        `${path}.${fieldName(field.name)}`,
        'must be given: "*" stands for any value',
      );
    }
    return message;
  }

  #field(field: Field, value: unknown, path: string, depth: number): unknown {
    const read = (each: unknown, at: string): unknown =>
      each === null
        ? this.#fault(at, "must have a value", each)
        : this.#value(field, each, at, depth);
    if (field.keyType) {
      if (!isMapping(value)) {
        return this.#fault(path, "must be a mapping", value);
      }
      const entries = Object.entries(value).map(([key, each]) =>
        [key, read(each, `${path}[${JSON.stringify(key)}]`)] as const
      );
      return Object.fromEntries(entries);
    }
    if (!field.repeated) return this.#value(field, value, path, depth);
    if (!Array.isArray(value)) {
      return this.#fault(path, "must be a list", value);
    }
    return value.map((each, at) => read(each, `${path}[${at}]`));
  }

  #value(
    { resolvedType, type }: Field,
    value: unknown,
    path: string,
    depth: number,
  ): unknown {
    const isTime = resolvedType?.name === "Duration";
    if (
      typeof value === "string" && hasReference(value) &&
      (isTime || /^(float|double|u?int\d+)$/.test(type))
    ) {
      value = this.#referred(value, isTime, path);
      if (value === undefined) return undefined;
    }
    if (resolvedType instanceof Type) {
      const fields = fieldsOf(
        resolvedType,
        value,
        path,
        this.#faults,
        (name) => readBeside(this.#file, name),
      );
      if (fields === undefined) return undefined;
      return this.message(resolvedType, fields, path, depth + 1);
    }
    if (resolvedType instanceof Enum) {
      return this.#choice(resolvedType, value, path);
    }
    switch (type) {
      case "string":
        if (typeof value === "string") {
          if (value.isWellFormed()) return value;
          return this.#fault(
            path,
            "must not contain half a surrogate pair",
            value,
          );
        }
        if (!isScalar(value)) {
          return this.#fault(path, "must be a string", value);
        }
        return this.#unquoted(path, value);
      case "bool":
        if (typeof value === "boolean") return value;
        return this.#fault(path, "must be true or false", value);
      case "bytes":
        return this.#text(value, path, "must be bytes in base64", decodeBase64);
      case "float":
      case "double":
        if (typeof value === "bigint") return Number(value);
        if (typeof value === "number") return value;
        return this.#fault(path, "must be a number", value);
      default:
        return this.#integer(type, value, path);
    }
  }

  /** A fault shows the reference and not its value, which may be a secret. */
  #referred(written: string, isTime: boolean, path: string): unknown {
    try {
      const text = withLocalValues(written, this.#requireGrant);
      if (isTime && readDuration(text)) return text;
      if (!isTime && /^\d+(\.\d+)?$/.test(text)) return Number(text);
    } catch (error) {
      return this.#faults.addDescription(path, messageOf(error));
    }
    const what = isTime ? 'time such as "5s"' : "number";
    return this.#fault(path, `must refer to a ${what}`, written);
  }

  /** The advice quotes the text of the file: 01234 and 1.10 must not become "1234" and "1.1". */
  #unquoted(path: string, value: unknown): undefined {
    const source = this.#sourceOf(path) ?? `${value}`;
    this.#faults.addDescription(
      path,
      "must be a string: put it in quotes, as " +
        `${JSON.stringify(source)}, found ${source}`,
    );
  }

  #integer(type: string, value: unknown, path: string): unknown {
    const bits = type.endsWith("64") ? 64n : 32n;
    const [min, max] = /^(u|fixed)/.test(type)
      ? [0n, 2n ** bits - 1n]
      : [-(2n ** (bits - 1n)), 2n ** (bits - 1n) - 1n];
    // Protobuf's JSON has 64-bit integers as strings, and accepts 5.0 for an integer.
    const found = typeof value === "string" && /^-?\d{1,20}$/.test(value) ||
        typeof value === "number" && Number.isSafeInteger(value)
      ? BigInt(value)
      : value;
    if (typeof found !== "bigint" || found < min || found > max) {
      const rule = `must be an integer from ${min} to ${max}`;
      return this.#fault(path, rule, value);
    }
    return bits === 64n ? found : Number(found);
  }

  #choice(type: Enum, value: unknown, path: string): unknown {
    if (
      typeof value === "bigint" &&
      Object.values(type.values).includes(Number(value))
    ) {
      return Number(value);
    }
    if (typeof value === "string") {
      const known = enumValue(type, value);
      if (known !== undefined) return known;
    }
    const names = offeredNames(type);
    return this.#fault(path, `must be one of ${names.join(", ")}`, value);
  }

  #text<T>(
    value: unknown,
    path: string,
    rule: string,
    read: (text: string) => T | undefined,
  ): T | undefined {
    const found = typeof value === "string" ? read(value) : undefined;
    if (found === undefined) this.#fault(path, rule, value);
    return found;
  }

  /** At most one field of a oneof may be set. */
  #checkOneofs(
    type: Type,
    message: { readonly [field: string]: unknown },
    path: string,
  ): void {
    for (const names of type.oneofs) {
      const set = names.filter((name) => Object.hasOwn(message, name)).map(
        fieldName,
      );
      if (set.length < 2) continue;
      this.#faults.addDescription(
        path,
        `must have only one of ${set.join(", ")}`,
      );
    }
  }

  #fault(path: string, rule: string, found: unknown): undefined {
    this.#faults.add(path, path === "" ? `it ${rule}` : rule, found);
  }
}

export const momentRule = 'must be a time such as "2026-11-30T13:45:00Z"';

function unknownField(type: Type, name: string): string {
  const known = type.fields.map(({ name }) => fieldName(name)).filter((each) =>
    each !== "shown_id" && each !== "resolves_config"
  );
  // Compares in snake_case, as the name may be in camelCase.
  const near = nearest(fieldName(name), known);
  return near === undefined
    ? `is not a field of ${type.name}, which has ${known.join(", ")}`
    : `is not a field of ${type.name}; did you mean "${near}"?`;
}

function isScalar(value: unknown): boolean {
  return ["number", "bigint", "boolean"].includes(typeof value);
}

function decodeBase64(text: string): Uint8Array | undefined {
  try {
    return Uint8Array.fromBase64(text);
  } catch {
    return undefined;
  }
}

export function pathTo(path: string, name: string): string {
  return /^[\w-]+$/.test(name)
    ? `${path}.${name}`.replace(/^\./, "")
    : `${path}[${JSON.stringify(name)}]`;
}
