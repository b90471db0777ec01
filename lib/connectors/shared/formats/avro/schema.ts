/** Parses the schemas of Avro 1.12. As the specification says, an invalid logical type is ignored. */
import { quote } from "../../../../base/errors.ts";
import { brokenJsonRule } from "../../../../core/records/field.ts";
import type { TimeType } from "../../column_types/data_type.ts";
import { decimalDigitsMax, valueDepthMax } from "../limits.ts";
import { referencesOf, type Schema } from "../message_codec.ts";
import { InvalidSchema } from "../misfit.ts";
import { exactJson, isMembers, type Members } from "../typed_values.ts";
import { type LogicalBytes, logicalBytes } from "./logical_bytes.ts";

export type AvroType =
  | { readonly kind: "null" | "boolean" | "float" | "double" }
  | { readonly kind: "string"; readonly isUuid?: true }
  | { readonly kind: "int" | "long"; readonly time?: TimeType | undefined }
  | BytesType
  | EnumType
  | RecordType
  | { readonly kind: "array" | "map"; readonly item: AvroType }
  | { readonly kind: "union"; readonly branches: readonly AvroType[] };

export interface BytesType {
  readonly kind: "bytes";
  /** Set for the type `fixed`. */
  readonly size?: number;
  readonly name?: string;
  readonly decimal?: { readonly precision: number; readonly scale: number };
  readonly logical?: LogicalBytes;
}

export interface EnumType {
  readonly kind: "enum";
  readonly name: string;
  readonly symbols: readonly string[];
  readonly default: unknown;
}

export interface RecordType {
  readonly kind: "record";
  readonly name: string;
  readonly aliases: readonly string[];
  readonly fields: AvroField[];
}

export interface AvroField {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly type: AvroType;
  /** In Avro's own JSON. Undefined if there is none. */
  readonly default: unknown;
}

const times = new Map<string, TimeType>([
  ["int date", { form: "date", digits: 0 }],
  ["int time-millis", { form: "clock", digits: 3 }],
  ["long time-micros", { form: "clock", digits: 6 }],
  ["long timestamp-millis", { form: "instant", digits: 3 }],
  ["long timestamp-micros", { form: "instant", digits: 6 }],
  ["long timestamp-nanos", { form: "instant", digits: 9 }],
  ["long local-timestamp-millis", { form: "local", digits: 3 }],
  ["long local-timestamp-micros", { form: "local", digits: 6 }],
  ["long local-timestamp-nanos", { form: "local", digits: 9 }],
]);

/** Throws InvalidSchema. */
export function avroType(schema: Schema): AvroType {
  const parser = new Parser(schema.mapping?.base64 === true);
  for (const [, { text }] of referencesOf(schema)) parser.parse(text);
  return parser.parse(schema.text);
}

class Parser {
  readonly #named = new Map<string, AvroType>();
  readonly #keepsBase64: boolean;

  constructor(keepsBase64: boolean) {
    this.#keepsBase64 = keepsBase64;
  }

  parse(text: string): AvroType {
    const bytes = new TextEncoder().encode(text);
    let json: unknown;
    try {
      json = exactJson(bytes);
    } catch {
      throw new InvalidSchema(`it ${brokenJsonRule(bytes)}`);
    }
    return this.#type(json, "", 0);
  }

  #type(json: unknown, space: string, depth: number): AvroType {
    // A level of a value can have a union and a wrapper in the schema.
    if (depth > 3 * valueDepthMax) {
      throw new InvalidSchema(`it is deeper than ${valueDepthMax} levels`);
    }
    const inner = (part: unknown): AvroType =>
      this.#type(part, space, depth + 1);
    if (Array.isArray(json)) {
      const branches = json.map(inner);
      if (branches.every(({ kind }) => kind !== "union")) {
        return { kind: "union", branches };
      }
      throw new InvalidSchema("a union must not have a union as a branch");
    }
    const given = isMembers(json) ? json : { type: json };
    const { type: kind, logicalType } = given;
    switch (kind) {
      case "null":
      case "boolean":
      case "float":
      case "double":
        return { kind };
      case "string":
        return logicalType === "uuid" ? { kind, isUuid: true } : { kind };
      case "int":
      case "long":
        return { kind, time: times.get(`${kind} ${logicalType}`) };
      case "bytes":
        return { kind, ...this.#logicalIn(given) };
      case "array":
        return { kind, item: inner(given.items) };
      case "map":
        return { kind, item: inner(given.values) };
      case "fixed":
      case "enum":
      case "record":
      case "error":
        return this.#define(given, space, depth);
    }
    if (isMembers(kind) || Array.isArray(kind)) return inner(kind);
    const found = typeof kind === "string" &&
      (this.#named.get(fullName(kind, space)) ?? this.#named.get(kind));
    if (found) return found;
    throw new InvalidSchema(`the type ${quote(kind)} is not defined`);
  }

  #logicalIn(given: Members, size?: number): Partial<BytesType> {
    const logical = logicalBytes.get(given.logicalType);
    return logical && logical.size === size && !this.#keepsBase64
      ? { logical }
      : decimalIn(given);
  }

  #define(given: Members, outer: string, depth: number): AvroType {
    const { type: kind, namespace, size, symbols, fields } = given;
    const name = fullName(
      nameIn(given),
      typeof namespace === "string" ? namespace : outer,
    );
    const lacks = (what: string): Error =>
      new InvalidSchema(`the ${kind} ${quote(name)} must have ${what}`);
    const define = <T extends AvroType>(type: T): T => {
      this.#named.set(name, type);
      return type;
    };
    if (kind === "fixed") {
      if (!isCount(size, 2 ** 31)) throw lacks('a "size"');
      return define({
        kind: "bytes",
        name,
        size,
        ...this.#logicalIn(given, size),
      });
    }
    if (kind === "enum") {
      if (!isTexts(symbols)) throw lacks('a list of "symbols"');
      return define({ kind, name, symbols, default: given.default });
    }
    if (!Array.isArray(fields) || !fields.every(isMembers)) {
      throw lacks('a list of "fields"');
    }
    if (new Set(fields.map(nameIn)).size < fields.length) {
      throw lacks("a different name for each field");
    }
    const record = define<RecordType>(
      { kind: "record", name, aliases: aliasesIn(given), fields: [] },
    );
    const space = name.slice(0, Math.max(0, name.lastIndexOf(".")));
    for (const field of fields) {
      record.fields.push({
        name: nameIn(field),
        aliases: aliasesIn(field),
        type: this.#type(field.type, space, depth + 1),
        default: field.default,
      });
    }
    return record;
  }
}

function fullName(name: string, space: string): string {
  return space === "" || name.includes(".") ? name : `${space}.${name}`;
}

function nameIn({ name }: Members): string {
  if (typeof name === "string") return name;
  throw new InvalidSchema(`a "name" must be a text, found ${quote(name)}`);
}

function aliasesIn({ aliases }: Members): readonly string[] {
  return isTexts(aliases) ? aliases : [];
}

function decimalIn(
  { logicalType, precision, scale = 0 }: Members,
): Pick<BytesType, "decimal"> {
  const isValid = logicalType === "decimal" && isCount(precision, 2 ** 31) &&
    precision > 0 && isCount(scale, Math.min(precision, decimalDigitsMax));
  return isValid ? { decimal: { precision, scale } } : {};
}

function isCount(value: unknown, max: number): value is number {
  return Number.isInteger(value) && Number(value) >= 0 && Number(value) <= max;
}

function isTexts(value: unknown): value is string[] {
  return Array.isArray(value) &&
    value.every((each) => typeof each === "string");
}
