/**
 * The type of a JSON value, in terms that all formats share. A source tells the type of its records, so
 * that a sink can store a text as the time or the bytes that it stands for. The cluster stores these
 * objects as JSON, so later versions must read this form.
 */
import { decimalDigitsMax, inferredDigitsMax } from "./limits.ts";

export type DataType =
  | { readonly kind: PlainKind }
  | BytesType
  | DecimalType
  | ({ readonly kind: "time" } & TimeType)
  | ({ readonly kind: "number" } & Numbers)
  | { readonly kind: "list" | "map"; readonly item: DataType }
  | ObjectType;

/** With "null", nothing is known yet. With "mixed", no single type holds all values. */
type PlainKind =
  | "null"
  | "mixed"
  | "json"
  | "boolean"
  | "string"
  | "int"
  | "long"
  | "float"
  | "double";

interface BytesType {
  readonly kind: "bytes";
  /** True if the source sends only hex text with `\x`. Any other text is then no Base64. */
  readonly isHex?: boolean;
}

interface DecimalType {
  readonly kind: "decimal";
  /** The digits before the point, and after it. */
  readonly digits: number;
  readonly scale: number;
}

export interface TimeType {
  /** A `date` counts days since 1970, and a `clock` counts from midnight. `local` has no zone. */
  readonly form: "date" | "clock" | "instant" | "local";
  /** The digits after the seconds: 6 for microseconds. */
  readonly digits: 0 | 3 | 6 | 9;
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

export const unknownType: DataType = { kind: "null" };

export function decimalType(precision: number, scale: number): DataType {
  return scale >= 0 && scale <= precision && precision <= decimalDigitsMax
    ? { kind: "decimal", digits: precision - scale, scale }
    : { kind: "mixed" };
}

/**
 * The narrowest type that holds the values of both types. The fields of `a` come first. For a part
 * without such a type, `onConflict` gets that part of `a`, and returns the result.
 */
export function joined(
  a: DataType,
  b: DataType,
  onConflict: (a: DataType) => DataType = () => ({ kind: "mixed" }),
): DataType {
  if (a.kind === "null" || b.kind === "null") return a.kind === "null" ? b : a;
  if (a.kind === "object" && b.kind === "object") {
    const fields = new Map(a.fields);
    for (const [name, type] of b.fields) {
      const known = fields.get(name) ?? unknownType;
      fields.set(name, joined(known, type, onConflict));
    }
    const name = a.name === b.name ? a.name : undefined;
    return { kind: "object", name, fields: [...fields] };
  }
  if ("item" in a && "item" in b && a.kind === b.kind) {
    return { kind: a.kind, item: joined(a.item, b.item, onConflict) };
  }
  return joinedLeaf(a, b) ?? onConflict(a);
}

/** Undefined if no type holds both without a change. */
export function joinedNumbers(a: Numbers, b: Numbers): Numbers | undefined {
  const digits = Math.max(a.digits, b.digits);
  const scale = Math.max(a.scale, b.scale);
  const isInteger = a.isInteger && b.isInteger;
  const isDouble = a.isDouble && b.isDouble;
  return isInteger || isDouble || digits + scale <= inferredDigitsMax
    ? { digits, scale, isInteger, isDouble }
    : undefined;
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

/** The paths of the values for which `later` needs another kind of column than `earlier`. */
export function changedPaths(
  earlier: DataType,
  later: DataType,
  path = "",
): string[] {
  if (earlier.kind === "object" && later.kind === "object") {
    const fields = new Map(later.fields);
    return earlier.fields.flatMap(([name, type]) =>
      changedPaths(
        type,
        fields.get(name) ?? type,
        `${path}${path && "."}${name}`,
      )
    );
  }
  if ("item" in earlier && "item" in later) {
    return changedPaths(earlier.item, later.item, path);
  }
  const isSame = earlier.kind === "number" && later.kind === "number"
    ? columnOf(earlier) === columnOf(later)
    : earlier.kind === "null" || isSameType(earlier, later);
  return isSame ? [] : [path];
}

function columnOf({ isInteger, isDouble, scale }: Numbers): string {
  return isInteger ? "long" : isDouble ? "double" : `decimal ${scale}`;
}

export function isSameType(a: DataType, b: DataType): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** The second kind holds all values of the first. */
const widenings = ["int long", "float double"];

function joinedLeaf(a: DataType, b: DataType): DataType | undefined {
  if (a.kind === "number" && b.kind === "number") {
    const numbers = joinedNumbers(a, b);
    return numbers && { kind: "number", ...numbers };
  }
  if (a.kind === "time" && b.kind === "time") {
    return a.form !== b.form ? undefined : a.digits < b.digits ? b : a;
  }
  if (a.kind === "bytes" && b.kind === "bytes") return a.isHex ? b : a;
  if (a.kind === "decimal" || b.kind === "decimal") {
    const [first, second] = [a, b].map(asDecimal);
    if (!first || !second) return undefined;
    const scale = Math.max(first.scale, second.scale);
    const digits = Math.max(first.digits, second.digits);
    const type = decimalType(digits + scale, scale);
    return type.kind === "decimal" ? type : undefined;
  }
  if (a.kind === b.kind || widenings.includes(`${b.kind} ${a.kind}`)) return a;
  return widenings.includes(`${a.kind} ${b.kind}`) ? b : undefined;
}

function asDecimal(type: DataType): DecimalType | undefined {
  if (type.kind === "decimal") return type;
  if (type.kind !== "int" && type.kind !== "long") return undefined;
  return { kind: "decimal", digits: type.kind === "int" ? 10 : 19, scale: 0 };
}
