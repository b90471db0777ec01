/**
 * Finds the type that holds two others without loss. Each router joins the types that the
 * cluster stores, so the result for two basic types never changes.
 */
import {
  type DataType,
  type DecimalType,
  decimalType,
  entryFor,
  type IntegerKind,
  integers,
  isFloat,
  isSameType,
  isText,
  type Numbers,
  unknownType,
} from "./data_type.ts";
import { columnDigitsMax, inferredDigitsMax } from "./limits.ts";

/**
 * The narrowest type that holds the values of both types. The fields of `a` come first. For a part
 * without such a type, `onConflict` gets that part of `a`, and returns the result. An integer and a
 * float are such a conflict.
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

/** True if each value of the type `narrow` is also a value of `wide`. Objects also need the same name. */
export function holds(wide: DataType, narrow: DataType): boolean {
  return isSameType(joined(wide, narrow), wide);
}

/** True if the stored values do not tell how they were written: 1.5 can have been `1.50`, and true `TRUE`. */
export function losesSpelling(type: DataType): boolean {
  return isFloat(type) || type.kind === "decimal" || type.kind === "boolean" ||
    type.kind === "time" && type.form !== "date";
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

function joinedLeaf(a: DataType, b: DataType): DataType | undefined {
  if (a.kind === "number" && b.kind === "number") {
    const numbers = joinedNumbers(a, b);
    return numbers && { kind: "number", ...numbers };
  }
  if (a.kind === "time" && b.kind === "time") {
    return a.form !== b.form ? undefined : a.digits < b.digits ? b : a;
  }
  if (a.kind === "zonedClock" && b.kind === a.kind) {
    return a.digits < b.digits ? b : a;
  }
  if (a.kind === "bytes" && b.kind === "bytes") return a.isHex ? b : a;
  if (isText(a) && isText(b)) return joinedTexts(a, b);
  if (a.kind === b.kind && a.kind !== "decimal") return a;
  if (isFloat(a) && isFloat(b)) return { kind: "double" };
  return joinedIntegers(a, b) ?? joinedDecimals(a, b);
}

function joinedTexts(a: DataType, b: DataType): DataType {
  if (a.kind === "enum" && b.kind === "enum") {
    return { kind: "enum", labels: [...new Set([...a.labels, ...b.labels])] };
  }
  if (a.kind === "string" && b.kind === "string") {
    return (a.length ?? Infinity) < (b.length ?? Infinity) ? b : a;
  }
  if (
    a.kind === "other" && b.kind === "other" && a.name === b.name &&
    a.exact === b.exact
  ) return (a.size ?? Infinity) < (b.size ?? Infinity) ? b : a;
  return isSameType(a, b) ? a : { kind: "string" };
}

function joinedIntegers(a: DataType, b: DataType): DataType | undefined {
  const kind = (Object.keys(integers) as IntegerKind[])
    .find((kind) => holdsInteger(kind, a) && holdsInteger(kind, b));
  return kind && { kind };
}

function holdsInteger(kind: IntegerKind, type: DataType): boolean {
  const { bits, isSigned } = integers[kind]!, inner = entryFor(integers, type);
  if (!inner) return false;
  return isSigned === inner.isSigned
    ? bits >= inner.bits
    : isSigned && bits > inner.bits;
}

/** The result has more than `columnDigitsMax` digits only if it is `a` or `b`. */
function joinedDecimals(a: DataType, b: DataType): DataType | undefined {
  const [first, second] = [a, b].map(asDecimal);
  if (!first || !second) return undefined;
  const scale = Math.max(first.scale, second.scale);
  const digits = Math.max(first.digits, second.digits);
  if (digits === Infinity) return { kind: "bigDecimal" };
  const type = decimalType(digits + scale, scale);
  return digits + scale <= columnDigitsMax
    ? type
    : [a, b].find((each) => isSameType(each, type));
}

/** The narrowest decimal for the values of an exact type. Undefined for all other types. */
export function asDecimal(type: DataType): DecimalType | undefined {
  if (type.kind === "decimal") return type;
  if (type.kind === "bigDecimal") return decimalType(Infinity, 0);
  const { bits, isSigned } = entryFor(integers, type) ?? {};
  if (!bits) return undefined;
  return decimalType(`${2 ** (isSigned ? bits - 1 : bits)}`.length, 0);
}
