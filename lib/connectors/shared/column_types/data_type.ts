// Pure: no I/O, no clock, no randomness.
/**
 * The one model of types. Each source maps its types into it, and each sink maps them out of it. So a
 * sink can store a JSON text as the time or the bytes that it stands for, whatever the source was.
 */

export type DataType =
  | { readonly kind: PlainKind | IntegerKind }
  | { readonly kind: "string"; readonly length?: number | undefined }
  | { readonly kind: "enum"; readonly labels: readonly string[] }
  | BytesType
  | DecimalType
  | ({ readonly kind: "time" } & TimeType)
  /** A time of day with the offset of its zone. No format stores it as a number. */
  | { readonly kind: "zonedClock"; readonly digits: number }
  | ({ readonly kind: "number" } & Numbers)
  | { readonly kind: "list" | "map"; readonly item: DataType }
  | ObjectType
  | OtherType;

/** With "null", nothing is known yet. With "mixed", no single type holds all values. */
type PlainKind =
  | "null"
  | "mixed"
  | "json"
  | "boolean"
  | "uuid"
  | "float"
  | "double"
  /** A decimal without a precision: each value has its own digits and scale. */
  | "bigDecimal";

export type IntegerKind = `${"" | "u"}${"tiny" | "short" | "int" | "long"}`;

/** The narrowest kind is first. */
export const integers: ByType<{ bits: number; isSigned: boolean }> = {
  tiny: { bits: 8, isSigned: true },
  utiny: { bits: 8, isSigned: false },
  short: { bits: 16, isSigned: true },
  ushort: { bits: 16, isSigned: false },
  int: { bits: 32, isSigned: true },
  uint: { bits: 32, isSigned: false },
  long: { bits: 64, isSigned: true },
  ulong: { bits: 64, isSigned: false },
};

export interface BytesType {
  readonly kind: "bytes";
  /** True if the source sends only hex text with `\x`. Any other text is then no Base64. */
  readonly isHex?: boolean;
}

export interface DecimalType {
  readonly kind: "decimal";
  /** The digits before the point, and after it. In PostgreSQL, one of them can be negative. */
  readonly digits: number;
  readonly scale: number;
}

export interface TimeType {
  /** A `date` counts days since 1970, and a `clock` counts from midnight. `local` has no zone. */
  readonly form: "date" | "clock" | "instant" | "local";
  /** The digits after the seconds: 6 for microseconds. */
  readonly digits: number;
}

/** What all numbers of a field have had in common, if no schema has its type. */
export interface Numbers {
  /** The most digits before the point, and after it. */
  readonly digits: number;
  readonly scale: number;
  /** True if an int64 holds each value, and if a double does. */
  readonly isInteger: boolean;
  readonly isDouble: boolean;
}

export interface ObjectType {
  readonly kind: "object";
  /** Missing if the fields come from several types, such as two tables. */
  readonly name?: string | undefined;
  readonly fields: readonly (readonly [name: string, type: DataType])[];
}

/** A type that only its database has, such as `money`. Its values are the server's text. */
export interface OtherType {
  readonly kind: "other";
  readonly name: string;
  readonly size?: number | undefined;
  /** The whole name, if the size is no upper bound: `bit(4)` holds no value of `bit(3)`. */
  readonly exact?: string | undefined;
}

/** What a sink has for each kind of type. A time is listed under its form. */
export type ByType<T> = {
  readonly [key in Exclude<DataType["kind"], "time"> | TimeType["form"]]?: T;
};

export function entryFor<T>(table: ByType<T>, type: DataType): T | undefined {
  return table[type.kind === "time" ? type.form : type.kind];
}

export const unknownType: DataType = { kind: "null" };

export function decimalType(precision: number, scale: number): DecimalType {
  return { kind: "decimal", digits: precision - scale, scale };
}

/** True if a format whose decimals have up to `digitsMax` digits has this type. */
export function fitsDigits(
  { digits, scale }: DecimalType,
  digitsMax: number,
): boolean {
  return digits >= 0 && scale >= 0 && digits + scale <= digitsMax;
}

export function isInteger({ kind }: DataType): boolean {
  return kind in integers;
}

export function isFloat({ kind }: DataType): boolean {
  return kind === "float" || kind === "double";
}

export function isNumeric(type: DataType): boolean {
  const { kind } = type;
  return kind === "number" || kind === "decimal" || kind === "bigDecimal" ||
    isFloat(type) || isInteger(type);
}

/** True if each value is a JSON string that no sink converts to a time, a number or bytes. */
export function isText({ kind }: DataType): boolean {
  return kind === "string" || kind === "enum" || kind === "uuid" ||
    kind === "other";
}

/** The type of the values in a list of any depth. Any other type stays as it is. */
export function innermost(type: DataType): DataType {
  return type.kind === "list" ? innermost(type.item) : type;
}

/** The type at a path of names. In a list, any name means an item. */
export function typeAt(type: DataType, path: readonly string[]): DataType {
  return path.reduce((outer, name) => {
    if ("item" in outer) return outer.item;
    const found = outer.kind === "object" &&
      outer.fields.find(([each]) => each === name);
    return found ? found[1] : unknownType;
  }, type);
}

export function isSameType(a: DataType, b: DataType): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
