/** The table of a sink as `TableKeeper` needs it, with the statements of `create: true`. */
import { messageOf } from "../../base/errors.ts";
import { identifier } from "../shared/sql/clauses.ts";
import type { NameRules } from "../shared/sql/column_names.ts";
import { copiedMark } from "../shared/sql/definitions/copied_table.ts";
import type { TableOptions } from "../shared/sql/options.ts";
import { booleanWords, floatScale } from "../shared/sql/spelling.ts";
import type { Catalog } from "../shared/sql/table.ts";
import {
  FixedColumn,
  isStillDue,
  mixedType,
  type TableChange,
  type TableStore,
  textType,
  type Widening,
} from "../shared/sql/table_change.ts";
import {
  chosenName,
  columnType,
  declaredType,
  plainDefinition,
  redefined,
  sqliteFamily,
  typedDefinition,
} from "./column_types.ts";
import {
  type Database,
  isFailedExpression,
  numberTextFunction,
  rowFault,
} from "./database.ts";
import { noInventoryYet } from "../shared/sql/upkeep/inventory.ts";
import type { SinkOptions } from "./definition.ts";
import { withInventory } from "./inventory.ts";
import { recreate } from "./recreate.ts";
import {
  creationOf,
  readCatalog,
  type SqliteColumn,
  tableSqlOf,
} from "./table.ts";

/** SQLite ignores the case of ASCII letters in names. */
const names: NameRules = {
  isUsable: (name) => name !== "",
  fold: (name) => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase()),
};

export function tableStore(
  database: Database,
  options: SinkOptions,
): TableStore<SqliteColumn> {
  const { table, create } = options;
  return {
    names,
    columnType,
    typeName: chosenName,
    declare: ({ definition: { family, columns } }, key) =>
      Promise.resolve(columns.map((it) => declaredType(it, family, key))),
    read: async () =>
      create && !database.exists ? undefined : forSource(
        await database.read(() => readCatalog(database, table)),
        options,
      ),
    change: (change) => {
      const make = (): TableChange | undefined => {
        const catalog = readCatalog(database, table);
        if (!isStillDue(change, catalog, names)) return undefined;
        if (change.widened.length > 0) {
          return widen(database, table, catalog!, change);
        }
        if (change.addedKey) addKey(database, table, change.addedKey);
        else add(database, options, change);
        return change;
      };
      return change.widened.length > 0
        ? database.rebuild(make)
        : database.write(make);
    },
  };
}

/** An empty text of another SQLite file is a value, also among numbers. The user's own table may not take it. */
function forSource(
  catalog: Catalog<SqliteColumn> | undefined,
  { copied, mixed_columns }: TableOptions,
): Catalog<SqliteColumn> | undefined {
  const isLoose = mixed_columns || copied?.definition.family === sqliteFamily;
  if (!catalog?.isTyped || !isLoose) return catalog;
  const columns = catalog.columns.map((it) => ({ ...it, emptyIsNull: false }));
  return { ...catalog, columns };
}

function add(
  database: Database,
  { table, version, copied }: SinkOptions & TableOptions,
  { key, isTyped, added }: TableChange,
): void {
  const columns = added.map((column) => {
    const isKey = key?.includes(column.name) ?? false;
    const definition = column.declared
      ? `${identifier(column.name)} /* ${copiedMark} */ ${column.declared}`
      : isTyped
      ? typedDefinition(column.name, column, isKey)
      : plainDefinition(column, column.name === version);
    return isKey ? `${definition} not null` : definition;
  });
  if (key) {
    const sql = creationOf(table, columns, key);
    return database.exec(
      copied && isTyped ? withInventory(sql, noInventoryYet) : sql,
    );
  }
  for (const column of columns) {
    database.exec(`alter table ${identifier(table)} add column ${column}`);
  }
}

function addKey(
  database: Database,
  table: string,
  key: readonly string[],
): void {
  const index = identifier(`${table}_key`), columns = key.map(identifier);
  try {
    database.all(
      `create unique index ${index} on ${identifier(table)} (${columns})`,
    );
  } catch (error) {
    throw rowFault(error) ? new FixedColumn(messageOf(error)) : error;
  }
}

function widen(
  database: Database,
  table: string,
  { name, columns, keys }: Catalog,
  change: TableChange,
): TableChange {
  const widened = change.widened
    .map((each) => forStoredValues(database, name, each));
  let sql = tableSqlOf(database, table);
  for (const each of widened) {
    const column = columns.find(({ name }) => name === each.name)!;
    const isKey = keys.some(({ columns }) => columns.includes(each.name));
    sql = redefined(sql, column, each, isKey);
  }
  const conversions = new Map(
    widened.map((each) => [each.name, conversionOf(each)]),
  );
  try {
    recreate(database, table, sql, conversions);
  } catch (error) {
    const isFixed = rowFault(error) || isFailedExpression(error);
    throw isFixed ? new FixedColumn(messageOf(error)) : error;
  }
  return { ...change, widened };
}

/** A double has no room for each integer, and another program may have filled a column without a type. */
function forStoredValues(
  database: Database,
  table: string,
  widening: Widening,
): Widening {
  const { name, from, type } = widening, value = identifier(name);
  if (type.kind === "string" || type === mixedType) return widening;
  const misfit = from.type.kind === "null"
    ? `${value} <> ''`
    : `typeof(${value}) = 'integer' and ${value} not between ${Number.MIN_SAFE_INTEGER} and ${Number.MAX_SAFE_INTEGER}`;
  const found = database.all(`select 1 from ${table} where ${misfit} limit 1`);
  return found.length === 0
    ? widening
    : { ...widening, type: textType, spelling: undefined };
}

/** The stored value for the wider column. */
function conversionOf({ name, from, type }: Widening): string {
  const value = identifier(name);
  if (type === mixedType) return value;
  if (type.kind !== "string") return from.type.kind === "null" ? "null" : value;
  const [no, yes] = booleanWords(from.spelling);
  return from.type.kind === "boolean"
    ? `case ${value} when 1 then '${yes}' when 0 then '${no}' else ${value} end`
    : `case typeof(${value})
        when 'real' then ${numberTextFunction}(${value}, ${
          floatScale(from.spelling)
        })
        when 'blob' then '\\x' || lower(hex(${value}))
        else ${value} end`;
}
