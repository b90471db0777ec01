/**
 * What an application would miss at the target, for `delete`. That command must stay quick, so this reads
 * only the catalogs. `cutover --check` has the whole comparison.
 */
import { listed } from "../../shared/mirror/name_list.ts";
import type { Sql } from "../database.ts";
import { ownRelations, sequenceValues } from "./source_side.ts";

export async function shortfalls(source: Sql, target: Sql): Promise<string[]> {
  const [wanted, found] = await Promise.all([source, target].map(factsOf));
  const lacking = (kind: keyof Facts): string[] => [
    ...wanted![kind].difference(found![kind]),
  ];
  const advice = {
    "mend its schema. It differs in": lacking("objects"),
    "set these sequences to the source's values": lacking("sequences"),
  };
  return Object.entries(advice).filter(([, names]) => names.length > 0).map((
    [text, names],
  ) => `If an application is to move to the target, ${text}: ${listed(names)}`);
}

type Facts = Record<"objects" | "sequences", Set<string>>;

/** The functions that print definitions would wait for the lock of a migration, so objects go by their names. */
const objectsSql = `
  with own as (select c.oid, relkind, nspname || '.' || relname as name from ${ownRelations})
  select format('default of %s.%s', name, attname) as name from own join pg_attribute on attrelid = own.oid
  where atthasdef or attidentity <> ''
  union all
  select case when relkind in ('i', 'I') then 'index ' else 'view ' end || name from own
  where relkind in ('i', 'I', 'v', 'm') and not exists(select from pg_index where indexrelid = own.oid and indisprimary)
  union all
  select format('constraint %s of %s', conname, name) from own join pg_constraint on conrelid = own.oid
  where contype in ('c', 'f') and conparentid = 0
  union all
  select format('trigger %s of %s', tgname, name) from own join pg_trigger on tgrelid = own.oid
  where not tgisinternal
  order by 1`;

async function factsOf(sql: Sql): Promise<Facts> {
  const objects = await sql.unsafe(objectsSql);
  const used = (await sequenceValues(sql)).filter(({ isCalled }) => isCalled);
  return {
    objects: new Set(objects.map(({ name }) => name)),
    sequences: new Set(used.map(({ name, value }) => `${name} (${value})`)),
  };
}
