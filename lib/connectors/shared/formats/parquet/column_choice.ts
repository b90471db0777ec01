// Pure: no I/O, no clock, no randomness.
/**
 * Chooses the Parquet column for a type, and the wider column for two. Columns only get wider: integer,
 * double, decimal, text, JSON. So routers that see the same files in any order come to the same schema.
 */
import { basicType } from "../../column_types/basic_type.ts";
import {
  type DataType,
  type DecimalType,
  decimalType,
  entryFor,
  integers,
  isFloat,
  isInteger,
  isSameType,
  isText,
} from "../../column_types/data_type.ts";
import { inferredDigitsMax } from "../../column_types/limits.ts";
import {
  asDecimal,
  joined,
  losesSpelling,
} from "../../column_types/widening.ts";

export const textColumn: DataType = { kind: "string" };
export const jsonColumn: DataType = { kind: "json" };
export const noColumns: DataType = { kind: "object", fields: [] };
const double: DataType = { kind: "double" };

/** Chooses a column if only a text or JSON holds two types. `wide` is the usual choice. */
export type OnConflict = (first: DataType, wide: DataType) => DataType;

export function columnFor(type: DataType): DataType {
  switch (type.kind) {
    case "object":
      return {
        kind: "object",
        fields: type.fields.map(([name, each]) => [name, columnFor(each)]),
      };
    case "list":
    case "map":
      return { kind: type.kind, item: columnFor(type.item) };
    case "number":
      if (type.isInteger) return { kind: "long" };
      return type.isDouble ? double : roomyDecimal(type) ?? textColumn;
    case "mixed":
      return jsonColumn;
    default: {
      if (isInteger(type) || type.kind === "uuid") return type;
      const basic = basicType(type);
      return basic.kind === "mixed" ? textColumn : basic;
    }
  }
}

/**
 * The fields of `a` come first. The result can be too narrow for single values, as a double is for a long
 * integer. These values then widen the column again.
 */
export function widerColumn(
  a: DataType,
  b: DataType,
  onConflict: OnConflict = (_, wide) => wide,
): DataType {
  if (a.kind === "null" || b.kind === "null") return a.kind === "null" ? b : a;
  if (a.kind === "object" && b.kind === "object") {
    const fields = new Map(a.fields);
    for (const [name, type] of b.fields) {
      const known = fields.get(name);
      fields.set(name, known ? widerColumn(known, type, onConflict) : type);
    }
    return { kind: "object", fields: [...fields] };
  }
  if ("item" in a && "item" in b && a.kind === b.kind) {
    return { kind: a.kind, item: widerColumn(a.item, b.item, onConflict) };
  }
  if (a.kind === "map" && b.kind === "object") {
    return widerColumn(a, mapOf(b.fields), onConflict);
  }
  if (a.kind === "object" && b.kind === "map") {
    return onConflict(a, widerColumn(mapOf(a.fields), b));
  }
  const isFlat = isScalar(a) && isScalar(b);
  return isFlat && widerScalar(a, b) ||
    onConflict(a, isFlat ? textColumn : jsonColumn);
}

/**
 * `wider`, in which a column keeps its `present` type if text would respell the values of the `stored` files.
 * Cells are never nested, so only the top level counts.
 */
export function withoutRespelling(
  wider: DataType,
  present: DataType,
  stored: DataType,
): DataType {
  if (wider.kind !== "object") return wider;
  const [own, earlier] = [present, stored]
    .map((type) => new Map("fields" in type ? type.fields : []));
  const fields = wider.fields.map(([name, type]) => {
    const was = earlier!.get(name);
    const isKept = type.kind === "string" && was && losesSpelling(was);
    return [name, isKept && own!.get(name) || type] as const;
  });
  return { ...wider, fields };
}

/** The map that holds the objects with these fields. */
export function mapOf(
  fields: readonly (readonly [string, DataType])[],
): DataType & { readonly item: DataType } {
  const item = fields.reduce<DataType>(
    (all, [, type]) =>
      widerColumn(
        all,
        type,
        (_, wide) =>
          wide === textColumn && !(isQuoted(all) && isQuoted(type))
            ? jsonColumn
            : wide,
      ),
    { kind: "null" },
  );
  return { kind: "map", item };
}

export function isScalar(type: DataType): boolean {
  return !("item" in type || "fields" in type || type.kind === "json");
}

function isQuoted(type: DataType): boolean {
  return isText(type) || type.kind === "time" || type.kind === "bytes";
}

function widerScalar(a: DataType, b: DataType): DataType | undefined {
  if (isSameType(a, b)) return a;
  if (a.kind === "bytes" && b.kind === "bytes") return a.isHex ? a : b;
  if (a.kind === "time" && b.kind === "time" && a.form !== b.form) {
    const [day, other] = a.form === "date" ? [a, b] : [b, a];
    return day.form === "date" && other.form === "local" ? other : undefined;
  }
  const exact = joined(a, b);
  if (exact.kind !== "mixed" && exact.kind !== "decimal") return exact;
  if (![a, b].every((each) => isFloat(each) || asDecimal(each))) return;
  if (isSameType(exact, a) || isSameType(exact, b)) return exact;
  const decimals = [a, b].flatMap((each) => asDecimal(each) ?? []);
  if (exact.kind === "mixed" && a.kind !== "decimal" && b.kind !== "decimal") {
    return double;
  }
  const scale = Math.max(...decimals.map(({ scale }) => scale));
  return roomyDecimal({ digits: 1, scale }) ??
    (exact.kind === "decimal" ? exact : undefined);
}

/** It has all digits that readers know, so that a larger value needs no new column. */
export function roomyDecimal(
  { digits, scale }: Omit<DecimalType, "kind">,
): DataType | undefined {
  return digits + scale <= inferredDigitsMax
    ? decimalType(inferredDigitsMax, scale)
    : undefined;
}

export interface ColumnChange {
  /** Its names, with dots between them. */
  readonly column: string;
  /** Undefined for a column that is new, or had only nulls. */
  readonly from: string | undefined;
  readonly to: string;
}

/** The columns of `later` that `earlier` lacks, or has with another type. Their order does not count. */
export function changedColumns(
  earlier: DataType | undefined,
  later: DataType,
  column = "",
): ColumnChange[] {
  if (earlier?.kind === "object" && later.kind === "object") {
    const fields = new Map(earlier.fields);
    return later.fields.flatMap(([name, type]) =>
      changedColumns(fields.get(name), type, `${column}${column && "."}${name}`)
    );
  }
  if (earlier?.kind === later.kind && "item" in earlier && "item" in later) {
    return changedColumns(earlier.item, later.item, column);
  }
  const from = earlier && wordsFor(earlier), to = wordsFor(later);
  return from === to
    ? []
    : [{ column, from: from === "null" ? undefined : from, to }];
}

export function wordsFor(type: DataType): string {
  const integer = entryFor(integers, type);
  if (integer) return `${integer.isSigned ? "" : "u"}int${integer.bits}`;
  if (type.kind === "decimal") {
    return `decimal(${type.digits + type.scale}, ${type.scale})`;
  }
  if (type.kind !== "time") return type.kind === "string" ? "text" : type.kind;
  const names = { clock: "time", local: "timestamp", instant: "timestamptz" };
  return type.form === "date" ? "date" : `${names[type.form]}(${type.digits})`;
}

/** Makes a text of the column at this path, whose type cannot store a value that has its form. */
export function withTextAt(
  type: DataType,
  [name, ...rest]: readonly (string | number)[],
): DataType {
  if ("item" in type) return { ...type, item: withTextAt(type.item, rest) };
  if (type.kind !== "object") {
    return isScalar(type) && type.kind !== "null" ? textColumn : type;
  }
  return {
    kind: "object",
    fields: type.fields.map((field) =>
      field[0] === name ? [field[0], withTextAt(field[1], rest)] : field
    ),
  };
}
