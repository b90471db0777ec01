/** Describes a table of MySQL for `planTable`. */
import type {
  DefinedColumn,
  LeftOutKind,
  TableDefinition,
} from "../shared/contract/table_definition.ts";
import { isUserComment } from "../shared/sql/definitions/comments.ts";
import { isDate } from "./changed_values.ts";
import { type Column, type Definition, hasZeroDefault } from "./shown_table.ts";
import { mysqlFamily, typeNames } from "./type_names.ts";

type TypedColumn = Pick<
  DefinedColumn,
  "name" | "shown" | "own" | "type" | "size" | "isLoose"
>;

/** `typed` has the columns that the target gets. For a view, `table` has none of them. */
export function definedTable(
  table: Definition,
  typed: readonly TypedColumn[],
): TableDefinition {
  const { columns, indexes, keys, checks, comment } = table;
  const of = (kind: LeftOutKind, parts: readonly { name: string }[]) =>
    parts.map(({ name }) => [kind, name] as const);
  const commented = [{ name: "", comment }, ...columns]
    .filter((it) => isUserComment(it.comment));
  return {
    family: mysqlFamily,
    sharesNames: "foreign key",
    columns: typed.map((it) => definedColumn(table, it)),
    indexes: indexes.filter((it) => it.isPlain && it.name !== "PRIMARY"),
    keys,
    leftOut: [
      ...of("check", checks.filter((it) => !it.isJson)),
      ...of("index", indexes.filter((it) => !it.isPlain)),
      ...of("generated", columns.filter((it) => it.isGenerated)),
      ...of("default", columns.filter((it) => it.default === "unknown")),
      ...of("update time", columns.filter((it) => it.hasUpdateTime)),
      ...of("comment", commented),
      ...of("labels", columns.filter((it) => /^(enum|set)$/.test(it.type))),
      ...of("zero default", columns.filter(hasZeroDefault)),
      ...of("zerofill", columns.filter((it) => it.isZeroFilled)),
      ...of("invisible", columns.filter((it) => it.isInvisible)),
    ],
  };
}

/** True for MariaDB's type `json`, which is a text with a check. */
export function isCheckedJson({ checks }: Definition, column: string): boolean {
  return checks.some((it) => it.isJson && it.name === column);
}

function definedColumn(table: Definition, typed: TypedColumn): DefinedColumn {
  const column = table.columns.find(({ name }) => name === typed.name);
  if (!column) return { ...typed, isRequired: false };
  return {
    ...typed,
    isCheckedJson: isCheckedJson(table, column.name),
    length: /(char|binary)$/.test(column.type) ? column.size : undefined,
    isRequired: column.isRequired && !hasZeroDefault(column),
    ignoresCase: column.ignoresCase,
    next: column.isCounter ? table.next : undefined,
    default: plainDefault(column, typed.type),
    nowDigits: isDate(column) ? column.size : undefined,
  };
}

function plainDefault(
  column: Column,
  type: string | undefined,
): DefinedColumn["default"] {
  const given = column.default;
  if (!given || given === "unknown" || hasZeroDefault(column)) return undefined;
  if (given === "now") return given;
  const bytes = "text" in given ? new TextEncoder().encode(given.text) : given;
  if (type === typeNames.bytes) return { text: `\\x${bytes.toHex()}` };
  // The session has the time zone UTC.
  const zone = column.type === "timestamp" ? "+00" : "";
  return { text: new TextDecoder().decode(bytes) + zone };
}
