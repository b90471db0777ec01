/** Takes away the foreign keys that would act on a mirror's writes, and keeps their definitions for `cutover`. */
import { listed } from "../../shared/mirror/name_list.ts";
import type { MirrorSession } from "../../shared/mirror/session.ts";
import type { Queries } from "../database.ts";
import type { Ledger } from "./ledger.ts";
import { hasTable, sharing } from "./ledger_tables.ts";
import type { TargetTable } from "./target_table.ts";

/** A row of `conveyor.lifted_keys`. All are in SQL. */
export interface LiftedKey {
  readonly table: string;
  readonly name: string;
  readonly definition: string;
}

/** The stored form. Later versions must read it. */
const tableSql = `
  create table conveyor.lifted_keys (
    "table" text, name text, definition text not null, mirror text not null, primary key ("table", name)
  ); ${sharing("conveyor.lifted_keys")}`;

/** False if the table has triggers or rules of its own, or the user may not alter it. */
export async function canLift(
  sql: Queries,
  { id, isOwned }: TargetTable,
): Promise<boolean> {
  const others = await sql.unsafe(`
    select from pg_trigger where tgrelid = ${id} and tgenabled = 'O' and not tgisinternal
    union all select from pg_rewrite where ev_class = ${id}`);
  return isOwned && others.length === 0;
}

/** Drops the keys from and to the table. */
export async function liftKeys(
  ledger: Ledger,
  { id }: TargetTable,
  { name, stage: { log } }: MirrorSession,
): Promise<void> {
  const lifted = await ledger.transact("", (sql) => lift(sql, id, name));
  for (const { statement, definition, earlier } of lifted) {
    log.info("Took a foreign key away until the switch", { statement });
    if (earlier === null || earlier === definition) continue;
    log.warn(
      "A foreign key has replaced a dropped key of the same name. To keep the earlier one, write its definition into conveyor.lifted_keys",
      { statement, definition, earlier },
    );
  }
}

interface Lifted {
  readonly statement: string;
  readonly definition: string;
  /** The definition that was stored under this name before. */
  readonly earlier: string | null;
}

async function lift(
  sql: Queries,
  id: number,
  mirror: string,
): Promise<readonly Lifted[]> {
  if (!await hasTable(sql, "conveyor.lifted_keys")) {
    await sql.unsafe(tableSql).simple();
  }
  // Each name then has its schema.
  await sql`set local search_path = ''`;
  const rows = await sql<Lifted[]>`
    insert into conveyor.lifted_keys as k
    select conrelid::regclass, quote_ident(conname), pg_get_constraintdef(oid), ${mirror}::text
    from pg_constraint where contype = 'f' and conparentid = 0 and ${`${id}`}::text::oid in (conrelid, confrelid)
    on conflict ("table", name) do update set definition = excluded.definition, mirror = excluded.mirror
    returning format('alter table %s drop constraint %s', "table", name) as statement, definition,
      (select definition from conveyor.lifted_keys where "table" = k."table" and name = k.name) as earlier`;
  for (const { statement } of rows) await sql.unsafe(statement);
  return rows;
}

/** The keys that are still away. An earlier pipeline's keys count if this mirror has their table or their parent. */
export async function liftedKeys(
  sql: Queries,
  mirror: string,
): Promise<readonly LiftedKey[]> {
  if (!await hasTable(sql, "conveyor.lifted_keys")) return [];
  return await sql<LiftedKey[]>`
    select "table", name, definition from conveyor.lifted_keys
    where (mirror = ${mirror} or exists(
        select from conveyor.mirror_tables join pg_class c on c.oid = to_regclass(target)
        where mirror = ${mirror} and (c.oid = to_regclass("table")
          or strpos(definition, format(' REFERENCES %s.%I(', relnamespace::regnamespace, relname)) > 0)))
      and not exists(select from pg_constraint where conrelid = to_regclass("table") and quote_ident(conname) = name)
    order by 1, 2`;
}

/** The warning of `delete`, if keys are still away. */
export function liftedAdvice(keys: readonly LiftedKey[]): string[] {
  return keys.length === 0 ? [] : [
    "If an application is to move to the target, add the foreign keys in conveyor.lifted_keys: " +
    listed(keys.map(({ name }) => name)),
  ];
}
