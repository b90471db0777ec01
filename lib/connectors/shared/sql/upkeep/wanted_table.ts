/** What a fresh copy would create, with the names that the columns have in the found table. */
import type { DefinedColumn } from "../../contract/table_definition.ts";
import { typeNamed } from "../../column_types/postgres_types.ts";
import { aliasesOf } from "../column_names.ts";
import type { Target } from "../definitions/completion.ts";
import type { Declared } from "../definitions/copied_table.ts";
import { planKeys } from "../definitions/foreign_keys.ts";
import { columnsOf, type Rule, rulesOf } from "../definitions/rules.ts";
import type { TableOptions } from "../options.ts";
import { textType } from "../table_change.ts";
import type {
  ColumnType,
  FoundTable,
  TableEditor,
  TablePart,
} from "./editor.ts";
import { originOf } from "./inventory.ts";

export interface WantedTable {
  /** Tells the source's table from other tables and views. */
  readonly origin: string;
  /** The `origin` of a table with the target's name in the source's schema. */
  readonly namesakeOrigin: string;
  /** True if the source has the name of the target. */
  readonly isNamesake: boolean;
  /** True if this run has created the table. */
  readonly isCreated: boolean;
  /** With "replace", the rows go to a draft. */
  readonly mode: "replace" | "update" | "append";
  /** True if a second run would write rows twice, after this one has stopped halfway. */
  readonly mayDoubleRows?: boolean;
  /** Set if the run needs the table's key: the columns that the user has named, if any. */
  readonly usedKey: readonly string[] | undefined;
  readonly columns: readonly WantedColumn[];
  readonly parts: readonly WantedPart[];
}

export interface WantedColumn {
  readonly name: string;
  readonly source: DefinedColumn;
  /** Undefined if only the values tell. */
  readonly type: ColumnType | undefined;
}

export interface WantedPart extends TablePart {
  /** Changes with the part at the source. */
  readonly origin: string;
  /** True if the part can refuse a row of the source, as one that comes before its parent. */
  readonly mayRefuse?: boolean;
  /** True if no other table in the source's schema can have a part of this name. */
  readonly hasUniqueName?: boolean;
}

/** A table of the run. */
export interface RunTable {
  readonly options: TableOptions;
  readonly target: Target;
  readonly found: FoundTable | undefined;
}

/** `all` is in the order of the writes. `declared` is empty for a table that this run has created. */
export function wantedTable(
  table: RunTable,
  all: readonly RunTable[],
  mode: WantedTable["mode"],
  declared: readonly Declared[],
  choose: TableEditor["choose"],
): WantedTable {
  const { options, target: { source, bareName } } = table;
  const nameOf = namesIn(table);
  const columns = source.definition.columns.map((column, n) => {
    const { sql, isLoose } = declared[n] ?? {};
    const values = column.type ? typeNamed(column.type) : isLoose && textType;
    const type = sql ? { sql } : values ? choose(values) : undefined;
    return { name: nameOf(column.name), source: column, type };
  });
  const key = options.sourceKey!.map(nameOf);
  const implied = columns.filter(({ name, source }) =>
    !source.isRequired && (source.next || key.includes(name))
  );
  const rules = rulesOf({ ...source, created: { retyped: [], nameOf } });
  const usesKey = options.key || options.on_conflict !== "error";
  const { family, sharesNames = "index" } = source.definition;
  return {
    origin: originOf(family, source.schema, source.name),
    namesakeOrigin: originOf(family, source.schema, bareName),
    isNamesake: source.name.toLowerCase() === bareName.toLowerCase(),
    isCreated: !!source.created,
    mode,
    mayDoubleRows: mode === "append" && !all.every(fillsPrimaryKey),
    usedKey: usesKey ? options.key?.map(nameOf) ?? [] : undefined,
    columns,
    parts: [
      ...key.length > 0 ? [plainPart("primary key", key)] : [],
      ...implied.map(({ name }) => plainPart("not null", [name])),
      ...rules.map(partOf),
      ...foreignKeys(table, all, mode),
    ].map((it) => ({ ...it, hasUniqueName: it.kind.endsWith(sharesNames) })),
  };
}

/** True if the table has a primary key, and the source has all of its columns. */
function fillsPrimaryKey(table: RunTable): boolean {
  const names = table.target.source.definition.columns.map((it) => it.name)
    .map(namesIn(table));
  return !!table.found?.parts.some(({ kind, columns }) =>
    kind === "primary key" && columns.every((name) => names.includes(name))
  );
}

function plainPart(
  kind: TablePart["kind"],
  columns: readonly string[],
): WantedPart {
  return { kind, columns, name: "", origin: originOf() };
}

function partOf(rule: Rule): WantedPart {
  const part = { ...plainPart(rule.kind, columnsOf(rule)), rule };
  if (rule.kind === "default") {
    const { default: given, nowDigits } = rule.column;
    return { ...part, origin: originOf(given, given === "now" && nowDigits) };
  }
  if (rule.kind !== "index") return part;
  const { name, isUnique, parts } = rule;
  const origin = originOf(
    name,
    parts.map((it) => [it.prefix, !!it.isDescending, !!it.isCut]),
  );
  return { ...part, kind: isUnique ? "unique index" : "index", name, origin };
}

function foreignKeys(
  table: RunTable,
  all: readonly RunTable[],
  mode: WantedTable["mode"],
): readonly WantedPart[] {
  const kind = "foreign key";
  const keys = planKeys(table, all, mode === "replace", namesIn);
  return keys.map(({ source, rule, mayRefuse }) => {
    const { name, parent, referenced, actions, deferral } = source;
    const columns = source.columns.map(namesIn(table));
    const origin = originOf(name, parent.name, referenced, actions, deferral);
    return { kind, columns, name, origin, rule, mayRefuse };
  });
}

/** Finds the column of a field as the sink does: by its name, by an alias, or in another case. */
function namesIn({ target, found }: RunTable): (field: string) => string {
  const names = new Set(found?.columns.map(({ name }) => name));
  const fields = new Set(target.source.definition.columns.map((it) => it.name));
  const others = [...names.difference(fields)];
  return (field) => {
    if (names.has(field)) return field;
    const rules = { isUsable: (name: string) => name !== field, fold: String };
    return aliasesOf(field, rules).find((name) => others.includes(name)) ??
      others.find((name) => name.toLowerCase() === field.toLowerCase()) ??
      field;
  };
}
