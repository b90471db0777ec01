/** Creates the tables of the schema "conveyor", which all mirrors of a database share. */
import { mirrorStop } from "../../shared/mirror/stops.ts";
import { drawsSql } from "../counters.ts";
import { type Queries, type Sql, textParameter } from "../database.ts";

/** The stored form. Later versions must read it. */
const tablesSql = `
  create table conveyor.mirrors (
    mirror text, origin text, position text not null default '',
    writes bigint not null default 0,
    primary key (mirror, origin)
  );
  create table conveyor.mirror_tables (
    target text primary key, source text not null, mirror text not null,
    id integer generated always as identity, origin text, since text, old_key text,
    lost_changes boolean not null default false
  );
  create function conveyor.set_sequences(out sequence regclass, out value bigint)
  returns setof record language plpgsql as $$
  declare used record;
  begin
    for used in
      select distinct target, attname, seqrelid, seqincrement > 0 as rises
      from conveyor.mirror_tables
      join (${drawsSql}) draws on attrelid = to_regclass(target) and is_number
      join pg_sequence using (seqrelid)
      order by 1, 2
    loop
      sequence := used.seqrelid;
      execute format(
        'select setval($1, %s(%s(%I)::bigint, (select last_value from %s))) from %s having count(*) > 0',
        case when used.rises then 'greatest' else 'least' end,
        case when used.rises then 'max' else 'min' end, used.attname, sequence, used.target
      ) into value using sequence;
      return next;
    end loop;
  end $$`;

/** A stored ledger can lack these tables. */
const migrationTablesSql = `
  create table conveyor.table_states (id integer primary key, state jsonb not null);
  create table conveyor.set_aside (
    id integer generated always as identity primary key, at timestamptz not null default now(),
    table_id integer not null, kind text not null, name text not null, reason text not null,
    definition text
  );
  ${sharing("conveyor.table_states, conveyor.set_aside")}`;

/** Each user of the ledger gets the rights for these later tables. */
export function sharing(tables: string): string {
  return `do $$ declare role oid; begin
    for role in
      select grantee from pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner)))
      where oid = 'conveyor.mirror_tables'::regclass and privilege_type = 'UPDATE'
    loop
      execute format('grant all on ${tables} to %s',
        case role when 0 then 'public' else role::regrole::text end);
    end loop;
  end $$`;
}

export async function createLedger(sql: Sql): Promise<void> {
  if (!await hasTable(sql, "conveyor.table_states")) {
    const [schema] =
      await sql`select from pg_namespace where nspname = 'conveyor'`;
    const start = schema ? "" : "create schema conveyor;";
    await createOnce(sql, "conveyor.mirrors", start + tablesSql);
    await createOnce(sql, "conveyor.table_states", migrationTablesSql);
  }
}

export function hasLedger(sql: Sql): Promise<boolean> {
  return hasTable(sql, "conveyor.mirrors");
}

/** Another mirror may run the same statements at the same time. */
export async function createOnce(
  sql: Queries,
  table: string,
  statements: string,
): Promise<void> {
  if (await hasTable(sql, table)) return;
  await sql.unsafe(statements).simple().catch(async (error) => {
    if (!await hasTable(sql, table)) throw error;
  });
}

export async function hasTable(sql: Queries, name: string): Promise<boolean> {
  const [row] = await sql`select to_regclass(${
    textParameter(sql, name)
  }) is not null as found`;
  return row!.found;
}

export async function requireLedgerRights(sql: Sql): Promise<void> {
  const [row] = await sql`
    select coalesce(
        has_schema_privilege(to_regnamespace('conveyor'), 'create'),
        has_database_privilege(current_database(), 'create')
      ) as "mayCreate",
      format('create schema conveyor authorization %I', current_user) as mend`;
  if (row!.mayCreate) return;
  throw mirrorStop(
    'A mirror keeps its position in the schema "conveyor", and the user may not create it. ' +
      `Grant CREATE on the database, or run there: ${row!.mend}`,
  );
}
