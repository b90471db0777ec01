/** The table of a sink as `TableKeeper` needs it, with the statements of `create: true`. */
import { quote } from "../../../base/errors.ts";
import { nameOfType } from "../../../table/postgres_types.ts";
import { identifier } from "../../sql/clauses.ts";
import { tableMisfit } from "../../sql/table.ts";
import type { TableChange, TableStore } from "../../sql/table_keeper.ts";
import { type Sql, textParameter } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { postgresLockTimeoutMs, postgresNameBytesMax } from "./limits.ts";
import {
  canWiden,
  madeComment,
  type PostgresColumn,
  readCatalog,
} from "./table.ts";

const reserved = ["", "tableoid", "xmin", "cmin", "xmax", "cmax", "ctid"];
const encoder = new TextEncoder();

export function tableStore(
  sql: Sql,
  options: SinkOptions,
): TableStore<PostgresColumn> {
  return {
    read: () => readCatalog(sql, options),
    change: async (change) => {
      const name = await nameOf(sql, options);
      // One message is one transaction. The server ends a long rewrite even if the sink no longer waits.
      await sql.unsafe(statementsOf(name.map(identifier).join("."), change))
        .simple();
    },
    canName: (name, others) =>
      !others.includes(name) && !reserved.includes(name) &&
      encoder.encode(name).length <= postgresNameBytesMax,
  };
}

/** Throws FailedPrecondition if the user could not create the table. */
export async function requireCreate(
  sql: Sql,
  options: SinkOptions,
): Promise<void> {
  const schema = (await nameOf(sql, options)).at(-2) ?? null;
  const [found] = await sql`
    select name, has_schema_privilege(name, 'create') as "mayCreate"
    from coalesce(${
    textParameter(sql, schema)
  }, current_schema()::text) as name`;
  if (found!.mayCreate) return;
  throw tableMisfit(
    options,
    `it does not exist, and the user lacks the CREATE privilege on the schema ${
      quote(found!.name ?? "")
    }`,
  );
}

async function nameOf(sql: Sql, { table }: SinkOptions): Promise<string[]> {
  const [found] = await sql`
    select to_json(parse_ident(${textParameter(sql, table)})) as parts`;
  return found!.parts;
}

function statementsOf(
  table: string,
  { key, added, widened }: TableChange,
): string {
  const columns = added.map(({ name, type }) =>
    `${identifier(name)} ${nameOfType(type)}`
  );
  const primary = key?.length ? [`primary key (${key.map(identifier)})`] : [];
  const changes = [
    ...columns.map((column) => `add column if not exists ${column}`),
    ...widened.map((name) => `alter column ${identifier(name)} type text`),
  ];
  const comment = (name: string, text: string): string =>
    `comment on column ${table}.${identifier(name)} is ${text}`;
  return [
    `set local lock_timeout = ${postgresLockTimeoutMs}`,
    // IF NOT EXISTS fails if two routers create the table at the same moment.
    "select pg_advisory_xact_lock(hashtext('conveyor create'))",
    ...key
      ? [`create table if not exists ${table} (${[...columns, ...primary]})`]
      : [],
    `alter table ${table} ${changes}`,
    ...added.filter(({ type }) => canWiden(type))
      .map(({ name }) => comment(name, `'${madeComment}'`)),
    ...widened.map((name) => comment(name, "null")),
  ].join(";");
}
