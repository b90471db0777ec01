/**
 * Finds writes to the source after the slot is gone, in a time that does not grow with the data. Small tables
 * are read. For the others the server's statistics tell which ones to search.
 */
import { changedNames } from "../../shared/cutover/names.ts";
import type { Snapshot } from "../../shared/cutover/move.ts";
import type { Sql } from "../database.ts";
import { ownRelations, sequenceSums, tableSums } from "./source_side.ts";

/** Bytes of the smallest tables that the switch reads, so that `delete` finds each later write to them. */
const cutoverMarkBytes = 16 * 1024 * 1024;
/** Time in which a larger table is searched for a write after the switch. Then its statistics decide. */
const cutoverSearchMs = 3_000;

/** The stored form. Later versions must read it. */
interface Mark {
  /** Each later write has a higher transaction id. */
  readonly xid: string;
  /** True if a session was connected, because the server can count its writes some seconds late. */
  readonly mayLag: boolean;
  /** Of the small tables and the sequences. */
  readonly sums: Snapshot;
  readonly large: Readonly<Record<string, Counts>>;
}

interface Counts {
  /** Changes with TRUNCATE. */
  readonly file: string;
  readonly deletes: number;
  readonly writes: number;
}

interface Table extends Counts {
  readonly sqlName: string;
  readonly from: string;
  readonly isSmall: boolean;
}

export async function writeMark(sql: Sql): Promise<string> {
  const [{ xid, mayLag } = {}] = await sql`
    select pg_current_xact_id()::xid::text as xid, exists(
      select from pg_stat_activity where datname = current_database() and usename is not null
        and application_name <> current_setting('application_name')) as "mayLag"`;
  const tables = await tablesOf(sql);
  const sums = await sumsOf(sql, tables.filter(({ isSmall }) => isSmall));
  const large = Object.fromEntries(
    tables.filter(({ isSmall }) => !isSmall).map((
      { sqlName, file, deletes, writes },
    ) => [sqlName, { file, deletes, writes }]),
  );
  return JSON.stringify({ xid, mayLag, sums, large } satisfies Mark);
}

export async function writtenSince(sql: Sql, text: string): Promise<string[]> {
  const { xid, mayLag, sums, large }: Mark = JSON.parse(text);
  const tables = await tablesOf(sql);
  const read = tables.filter(({ sqlName }) => !(sqlName in large));
  const names = changedNames(sums, await sumsOf(sql, read));
  for (const now of tables) {
    const then = large[now.sqlName], name = `table ${now.sqlName}`;
    if (!then) continue;
    const hasDeletes = now.deletes > then.deletes;
    const isWritten = now.file !== then.file || hasDeletes && !mayLag ||
      now.writes !== then.writes && await hasNewRow(sql, now, xid);
    if (isWritten) names.push(name);
    else if (hasDeletes || isWritten === undefined) {
      names.push(`perhaps ${name} (by the server's statistics)`);
    }
  }
  return names;
}

async function sumsOf(sql: Sql, tables: readonly Table[]): Promise<Snapshot> {
  return { ...await tableSums(sql, tables), ...await sequenceSums(sql) };
}

/** The tables that store rows, and that the user may read. The smallest ones share the bytes to read. */
async function tablesOf(sql: Sql): Promise<readonly Table[]> {
  return await sql.unsafe<Table[]>(`
    select format('%I.%I', nspname, relname) as "sqlName", format('only %I.%I', nspname, relname) as "from",
      relfilenode::text as file, pg_stat_get_tuples_deleted(c.oid)::float8 as deletes,
      (pg_stat_get_tuples_inserted(c.oid) + pg_stat_get_tuples_updated(c.oid))::float8 as writes,
      sum(pg_relation_size(c.oid)) over (order by pg_relation_size(c.oid), c.oid) <= ${cutoverMarkBytes} as "isSmall"
    from ${ownRelations} and relkind = 'r' and not row_security_active(c.oid)
      and has_schema_privilege(n.oid, 'usage') and has_table_privilege(c.oid, 'select')`);
}

/** Undefined if the search takes too long. */
function hasNewRow(
  sql: Sql,
  { from }: Table,
  xid: string,
): Promise<boolean | undefined> {
  return sql.unsafe(
    `set local statement_timeout = ${cutoverSearchMs};
    select from ${from} where age(xmin) between 0 and age('${xid}'::xid) limit 1`,
  ).simple().then((results) => results.flat().length > 0, (error) => {
    if (error.code !== "57014") throw error;
    return undefined;
  });
}
