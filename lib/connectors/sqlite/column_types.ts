/**
 * The columns that `create: true` makes. A comment in the table's SQL marks a column whose type the sink has
 * chosen. Files store these definitions, so their form never changes.
 */
import {
  type DataType,
  isFloat,
  isInteger,
} from "../shared/column_types/data_type.ts";
import { typeNamed } from "../shared/column_types/postgres_types.ts";
import { noteIn, noteOf } from "../shared/column_types/usual_type.ts";
import type { DefinedColumn } from "../shared/contract/table_definition.ts";
import { identifier } from "../shared/sql/clauses.ts";
import type { Declared } from "../shared/sql/definitions/copied_table.ts";
import type { ChosenType, StoredColumn } from "../shared/sql/table.ts";
import {
  mixedType,
  type NewColumn,
  textType,
} from "../shared/sql/table_change.ts";

/** A column without a type has had no value. `INT` is for a key: an `INTEGER` key would make up an id for NULL. */
const declared: ReadonlyMap<string, DataType> = new Map<string, DataType>([
  ["", { kind: "null" }],
  ["TEXT", textType],
  ["INTEGER", { kind: "long" }],
  ["INT", { kind: "long" }],
  ["REAL", { kind: "double" }],
  ["BOOLEAN", { kind: "boolean" }],
  ["BLOB", { kind: "bytes", isHex: true }],
]);

/** Times are text. A type such as DATE would make `day < '2026'` a comparison with a number. */
export function typeName(type: DataType): string {
  switch (type.kind) {
    case "null":
      return "";
    case "boolean":
      return "BOOLEAN";
    case "bytes":
      return "BLOB";
    case "number":
      return type.isInteger ? "INTEGER" : type.isDouble ? "REAL" : "TEXT";
    case "decimal":
      return type.scale > 0 ? "REAL" : "INTEGER";
    case "bigDecimal":
      return "REAL";
    default:
      return isInteger(type) ? "INTEGER" : isFloat(type) ? "REAL" : "TEXT";
  }
}

export function columnType(type: DataType): DataType {
  return declared.get(typeName(type))!;
}

/** Its name in the definitions of tables. */
export const sqliteFamily = "sqlite";

/** The length of a `character`. Its source ignores the padding in a comparison, and so does the collation RTRIM. */
export function paddedLength(type: DataType): number | undefined {
  return type.kind === "other" && type.name === "character"
    ? type.size
    : undefined;
}

/** SQLite has few types, so the values decide for another database. */
export function declaredType(
  { name, own, type = "", isLoose, next }: DefinedColumn,
  family: string,
  key: readonly string[],
): Declared {
  if (family === sqliteFamily) return { sql: own, isLoose: !own && isLoose };
  const named = typeNamed(type);
  if (
    next && `${key}` === name &&
    (isInteger(named) || "scale" in named && !named.scale)
  ) {
    return { sql: "INTEGER" };
  }
  const length = paddedLength(named);
  if (length) return { sql: `CHAR(${length}) COLLATE RTRIM` };
  const isExact = named.kind === "bigDecimal" ||
    "scale" in named && named.scale > 0;
  const isText = named.kind === "time"
    ? named.form !== "date"
    : /^(json|list|other)$/.test(named.kind);
  return { isLoose: isLoose || isExact || isText };
}

/** The spelling that marks a mixed column. Such a column has no type, so SQLite converts nothing. */
const mixedSpelling = "any";

/** As `typeName`, for the type that a column has got. */
export function chosenName(type: DataType): string {
  return type === mixedType ? "" : typeName(type);
}

/** The name, the mark and the type of a column. A note comes last. */
export function typedDefinition(
  name: string,
  chosen: ChosenType,
  isKey: boolean,
): string {
  const { type } = chosen;
  const spelling = type === mixedType ? mixedSpelling : chosen.spelling;
  const note = noteOf(chosen, typeName);
  const word = isKey && type.kind === "long" ? "INT" : chosenName(type);
  return `${identifier(name)} /* typed by Conveyor${
    spelling ? `, like ${spelling}` : ""
  } */${word && ` ${word}`}${note ? ` /* ${note} */` : ""}`;
}

/** Finds a `typedDefinition` in the SQL of a table. `sqlType` is the type that SQLite reports for the column. */
export function markedColumn(
  tableSql: string,
  name: string,
  sqlType: string,
): { readonly chosen: ChosenType; start: number; end: number } | undefined {
  const type = declared.get(sqlType);
  const head = `${identifier(name)} /* typed by Conveyor`;
  const before = [`(${head}`, `, ${head}`].map((each) => tableSql.indexOf(each))
    .find((at) => at >= 0);
  if (!type || before === undefined) return undefined;
  const start = tableSql.indexOf(head, before), from = start + head.length;
  const [rest, spelling, note] =
    /^(?:, like ([\w.]+))? \*\/(?: [A-Z]+\b)?(?: \/\* ((?:usually|with types) \w+) \*\/)?/
      .exec(tableSql.slice(from)) ?? [];
  if (rest === undefined) return undefined;
  const chosen = spelling === mixedSpelling
    ? { type: mixedType }
    : { type, spelling, ...noteIn(note, (it) => declared.get(it)) };
  return { chosen, start, end: from + rest.length };
}

/** The SQL of a table, with another type for a marked column. */
export function redefined(
  tableSql: string,
  { name, type }: Pick<StoredColumn, "name" | "type">,
  chosen: ChosenType,
  isKey: boolean,
): string {
  const { start, end } = markedColumn(tableSql, name, type)!;
  return tableSql.slice(0, start) + typedDefinition(name, chosen, isKey) +
    tableSql.slice(end);
}

/**
 * For a table that is not typed. A column without a type keeps each value as it is. Only a version gets a
 * numeric type, because SQLite sorts each text above each number.
 */
export function plainDefinition(
  { name, type: { kind } }: NewColumn,
  isVersion: boolean,
): string {
  return identifier(name) +
    (kind === "bigDecimal" && isVersion ? " numeric" : "") +
    (kind === "string" || kind === "json" ? " text" : "");
}
