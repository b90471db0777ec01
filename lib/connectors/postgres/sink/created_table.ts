/**
 * The table of a sink as `TableKeeper` needs it, with the statements of `create: true`.
 *
 * In a copy between PostgreSQL servers, the primary key usually comes after the rows, which is faster. It comes first
 * with `--append` or `--key`, if a function or `--types` can change its values, or if the target has a
 * `temp_file_limit`. It also comes first if it has another type than integers, `numeric`, `text`, `varchar`, `bytea`,
 * `uuid`, dates and times.
 */
import { quote } from "../../../base/errors.ts";
import { nameOfType } from "../../shared/column_types/postgres_types.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { copiedComment } from "../../shared/sql/definitions/copied_table.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import { tableMisfit } from "../../shared/sql/table.ts";
import {
  canBeRefused,
  FixedColumn,
  isStillDue,
  type TableChange,
  type TableStore,
  textType,
  type Widening,
} from "../../shared/sql/table_change.ts";
import {
  canWiden,
  columnType,
  commentOf,
  conversionOf,
  madeComment,
  printSettings,
  withinRow,
} from "./column_types.ts";
import { isRefusal, type Sql, textParameter, wordsOf } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { postgresLockTimeoutMs, postgresSetupTimeoutMs } from "../limits.ts";
import { postgresNames } from "../mirror/sql_names.ts";
import { locate, type Location } from "../replace/catalog.ts";
import { canKeyWait } from "../replace/late_key.ts";
import { retypeClause } from "../retype_sql.ts";
import { declaredTypes } from "./declared_types.ts";
import { type PostgresColumn, readCatalog } from "./table.ts";

/** Writers take turns, and each reads the table again when it has the lock. */
export const lockSql: readonly string[] = [
  "begin isolation level read committed",
  // The user's own timeout could end each rewrite of a large table.
  "set local statement_timeout = 0",
  `set local lock_timeout = ${postgresLockTimeoutMs}`,
  `set local idle_in_transaction_session_timeout = ${postgresSetupTimeoutMs}`,
  "select pg_advisory_xact_lock(hashtext('conveyor create'))",
];

export function tableStore(
  sql: Sql,
  options: SinkOptions,
): TableStore<PostgresColumn> {
  return {
    names: postgresNames,
    lacksZeroBytes: true,
    columnType,
    typeName: nameOfType,
    declare: ({ definition }) => declaredTypes(sql, definition),
    read: () => readCatalog(sql, options),
    change: (change) => makeChange(sql, options, change),
  };
}

/** Throws FailedPrecondition if the user could not create the table. */
export async function requireCreate(
  sql: Sql,
  options: SinkOptions,
): Promise<void> {
  const [{ schema, hasSchema, mayCreate }] = await locate(sql, [
    options.table,
  ]) as [Location];
  if (mayCreate) return;
  throw tableMisfit(
    options,
    `it does not exist, and the user lacks the CREATE privilege on the ${
      hasSchema ? "schema" : "database, for the new schema"
    } ${quote(schema ?? "")}`,
  );
}

async function makeChange(
  client: Sql,
  options: SinkOptions & TableOptions,
  wanted: TableChange,
): Promise<TableChange | undefined> {
  using sql = await client.reserve();
  try {
    const answers = await sql.batch([
      ...lockSql.map((text) => sql.unsafe(text, [], { simple: false })),
      sql`select to_json(parts) as parts, (
          select part from unnest(parts[cardinality(parts) - 1:cardinality(parts) - 1]) as part
          where to_regnamespace(quote_ident(part)) is null) as "newSchema",
          current_setting('temp_file_limit', true) = '-1' as "maySort"
        from parse_ident(${textParameter(sql, options.table)}) as parts`,
    ]);
    const { parts, newSchema, maySort } = answers.at(-1)![0]!;
    const table = parts.map(identifier).join(".");
    const catalog = await readCatalog(sql, options);
    if (!isStillDue(wanted, catalog, postgresNames)) {
      return void await sql`rollback`;
    }
    const widened = [];
    for (const each of wanted.widened) {
      widened.push(await forStoredValues(sql, table, each));
    }
    const newTypes = new Map(
      widened.map((it) => [it.name, nameOfType(it.type)]),
    );
    const stored =
      catalog?.columns.map(({ name, type }) => newTypes.get(name) ?? type) ??
        [];
    const change = withinRow(
      { ...wanted, widened },
      stored,
      options.formerTypes,
    );
    const { lateKey } = options;
    if (lateKey && change.key) {
      const waits = maySort && canKeyWait(options, change);
      lateKey.columns = waits ? change.key : undefined;
    }
    // The server ends a long rewrite even if the sink no longer waits.
    await sql.unsafe([
      ...newSchema ? [`create schema ${identifier(newSchema)}`] : [],
      ...statementsOf(table, change, lateKey?.columns),
      "commit",
    ].join(";"))
      .simple();
    return change;
  } catch (error) {
    await sql`rollback`.catch(() => {});
    const isFixed = wanted.isTyped && canBeRefused(wanted) && isRefusal(error);
    throw isFixed ? new FixedColumn(wordsOf(error)) : error;
  }
}

/** Another program may have put texts into a column that has had no value from the sink. */
async function forStoredValues(
  sql: Pick<Sql, "unsafe">,
  table: string,
  widening: Widening,
): Promise<Widening> {
  const { name, from, type } = widening;
  if (from.type.kind !== "null" || type.kind === "string") return widening;
  await sql.unsafe(`lock table ${table}`);
  const found = await sql.unsafe(
    `select from ${table} where ${identifier(name)} <> '' limit 1`,
  );
  return found.length === 0 ? widening : { name, from, type: textType };
}

function statementsOf(
  table: string,
  { key, addedKey, isTyped, added, widened }: TableChange,
  lateKey: readonly string[] | undefined,
): readonly string[] {
  const columns = added.map(({ name, type, declared }) =>
    `${identifier(name)} ${declared ?? nameOfType(type)}` +
    (lateKey?.includes(name) ? " not null" : "")
  );
  const primary = key?.length && !lateKey
    ? [`primary key (${key.map(identifier)})`]
    : [];
  const changes = [
    ...addedKey ? [`add primary key (${addedKey.map(identifier)})`] : [],
    ...columns.map((column) => `add column ${column}`),
    ...widened.filter(({ from, type }) =>
      nameOfType(from.type) !== nameOfType(type)
    ).map((each) =>
      retypeClause(each.name, nameOfType(each.type), conversionOf(each))
    ),
  ];
  const comments = [...added, ...widened].map((column) => {
    const comment = "declared" in column
      ? copiedComment(column.declared!)
      : isTyped
      ? commentOf(column)
      : canWiden(column.type) && madeComment;
    return `comment on column ${table}.${identifier(column.name)} is ${
      comment ? `'${comment}'` : "null"
    }`;
  });
  return [
    ...printSettings,
    ...key
      ? [`create table ${table} (${[...columns, ...primary]})`]
      : changes.length > 0
      ? [`alter table ${table} ${changes}`]
      : [],
    ...comments,
  ];
}
