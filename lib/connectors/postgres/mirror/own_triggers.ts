/**
 * Says at `apply` what the user's triggers at the target will see. A mirror writes the last state of each row with an
 * upsert, and does not replay the source's statements. Copies of the source's triggers are not named, because their
 * work arrives with the source's rows.
 */
import type { SourceTables } from "../../shared/contract/contract.ts";
import { listed } from "../../shared/mirror/name_list.ts";
import { type Queries, textParameter } from "../database.ts";
import type { Namer } from "./partitions.ts";
import { sqlNameOf } from "./sql_names.ts";
import { readCatalog } from "./target_table.ts";

interface Trigger {
  /** The index of its table among those of the source. */
  readonly place: number;
  readonly name: string;
  /** "audit on public.orders" */
  readonly label: string;
  /** Ordinary, REPLICA or ALWAYS. */
  readonly mode: "O" | "R" | "A";
  readonly bits: number;
  readonly hasColumns: boolean;
}

/** The bits of `pg_trigger.tgtype`. */
const forEachRow = 1;
const before = 2;
const onInsert = 4;

/** The guard of a cutover has its function in the schema "conveyor". */
const triggersSql = `
  select distinct place::int - 1 as place, tgname as name, format('%I on %s', tgname, id) as label,
    tgenabled as mode, tgtype as bits, tgattr::text <> '' as "hasColumns"
  from json_array_elements_text($1::json) with ordinality wanted(name, place), to_regclass(name) id, lateral (
    select * from pg_trigger
    where tgrelid = any(array(select id::oid union select relid::oid from pg_partition_tree(id))) offset 0
  ) found
  where not tgisinternal and tgenabled <> 'D' and not starts_with(tgfoid::regproc::text, 'conveyor.')
  order by 1, 2`;

/** With `isReplica`, the mirror writes as a replica. */
export async function triggerWarnings(
  sql: Queries,
  tables: SourceTables["tables"],
  nameOf: Namer,
  isReplica: boolean,
): Promise<string[]> {
  const names = JSON.stringify(tables.map((it) => sqlNameOf(nameOf(it))));
  const found = await readCatalog(
    sql,
    sql.unsafe<Trigger[]>(triggersSql, [textParameter(sql, names)]),
  );
  const fires = ({ mode }: Trigger) =>
    mode === "A" || mode === "R" && isReplica;
  const own = found.filter((it) => {
    const isMuted = tables[it.place]!.triggers?.[it.name];
    return fires(it) ? !isMuted : isMuted === undefined;
  });
  const groups = Map.groupBy(own, (it) => fires(it) ? eventsOf(it) : noEvents);
  return [...groups].map(([events, triggers]) => {
    const labels = listed(triggers.map(({ label }) => label));
    return `The target has triggers of its own: ${labels}. ${events}`;
  });
}

const noEvents = "They do not fire on the mirror's writes";

function eventsOf({ bits, hasColumns }: Trigger): string {
  const has = (wanted: number) => (bits & wanted) === wanted;
  return [
    "They see the mirror's writes, which differ from the source's events",
    has(before | onInsert) && "BEFORE INSERT also fires for an update",
    hasColumns && "UPDATE OF also fires if its columns have not changed",
    !has(forEachRow) &&
    "One statement writes many changes, and can count as both INSERT and UPDATE",
    "Several changes of a row can arrive as one, and rows can arrive in another order",
    "An update of a key or of a very large row can arrive as DELETE and INSERT",
    "Each copy writes all rows",
  ].filter(Boolean).join(". ");
}
