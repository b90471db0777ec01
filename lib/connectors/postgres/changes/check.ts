/** Finds what `apply` must say about a source: what cannot work, and which changes may not arrive. */
import { quote } from "../../../base/errors.ts";
import type {
  SourceTables,
  StageContext,
  StageName,
  TableName,
} from "../../shared/contract/contract.ts";
import { hasWildcard } from "../../shared/placeholders/table_patterns.ts";
import { listed } from "../../shared/mirror/name_list.ts";
import { checkCopy } from "../backfill/copy_check.ts";
import { databaseIdOf, misfit, type Sql, withDatabase } from "../database.ts";
import { slotOf, type SourceOptions } from "../definition.ts";
import { byIndex, jsonParameter } from "./catalog_query.ts";
import type { PublicationPlan } from "./publication.ts";
import { inspect, type Inspection } from "./slot.ts";

/** Time for which `apply` looks for rows that break checks. Then it warns of each check that it has not cleared. */
const postgresCheckSearchMs = 2_000;

interface Server {
  readonly mayCreate: boolean;
  readonly hasStandby: boolean;
  readonly waitsForStandby: boolean;
  /** The slots of `synchronized_standby_slots` that no standby reads. */
  readonly absentStandbys: readonly string[];
  readonly synchronousNames: string;
  readonly keepsAllWal: boolean;
}

/** Returns the warnings, or throws FailedPrecondition. Changes nothing. */
export async function checkSource(
  sql: Sql,
  options: SourceOptions,
  stage: StageContext,
): Promise<string[]> {
  const name = slotOf(options, stage);
  const inspection = await inspect(sql, options, stage);
  const { slot, plan, encoding } = inspection;
  for (const fault of [...plan.refusals, ...plan.hazards]) throw misfit(fault);
  // A mirror copies a table when it is mended. A running source goes on, and has a problem for these tables.
  if (!slot && !options.existing_rows) refuseLeftOut(plan);
  const server = (await sql<Server[]>`
    select has_database_privilege(current_database(), 'create') as "mayCreate",
      exists(
        select from pg_stat_replication join pg_stat_activity using (pid) where datid is null
      ) as "hasStandby",
      coalesce(current_setting('synchronized_standby_slots', true), '') <> '' as "waitsForStandby",
      to_json(array(
        select name from regexp_split_to_table(
          lower(current_setting('synchronized_standby_slots', true)), '[ ,"]+') name
        where name <> ''
          and not exists(select from pg_replication_slots where slot_name = name and active)
      )) as "absentStandbys",
      current_setting('max_slot_wal_keep_size') = '-1' as "keepsAllWal",
      current_setting('synchronous_standby_names') as "synchronousNames"`)[0]!;
  if (
    !server.mayCreate &&
    plan.statements.some((each) => each.startsWith("create"))
  ) {
    throw misfit(
      'Cannot publish "tables": the user lacks CREATE on the database. Grant it, or use "publication"',
    );
  }
  return [
    slot?.isLost &&
    `Replication slot "${name}" has lost its WAL, so changes are lost. The source reports this gap`,
    ...plan.warnings,
    ...options.existing_rows
      ? await checkCopy(sql, options, plan, stage.memory)
      : [],
    inspection.getsFailover && server.absentStandbys.length > 0 &&
    `The source gets no changes until a standby reads slot ${
      server.absentStandbys.map(quote).join(", ")
    }. ` +
      "Start that standby, or remove its slot from synchronized_standby_slots",
    server.hasStandby && failoverWarning(name, inspection, server),
    /\*|\bconveyor\b/i.test(server.synchronousNames) &&
    `synchronous_standby_names is ${quote(server.synchronousNames)}, ` +
      "which matches the source, so the application's commits can wait for the pipeline. " +
      "List the standbys by name there",
    encodingWarning(encoding),
    server.keepsAllWal &&
    `The server has no limit for the WAL of slot "${name}", so its disk can fill while the pipeline is disabled or blocked. ` +
      "Watch conveyor_source_lag, and set max_slot_wal_keep_size to what the disk can spare. Beyond that size, changes are lost",
  ].filter((each) => typeof each === "string");
}

function refuseLeftOut({ leftOut = new Map() }: PublicationPlan): void {
  const [first, ...others] = leftOut.keys();
  if (first === undefined) return;
  const more = others.length > 0
    ? ` Further tables that cannot be read: ${listed(others)}.`
    : "";
  throw misfit(
    `Cannot read changes of table ${first}: ${leftOut.get(first)}.${more} ` +
      'If you do not need a table, name it in "exclude"',
  );
}

/** The encodings in which each valid text has a form in UTF-8. */
const convertible = /^(UTF8|LATIN(?!3)\d+|ISO_8859_5|KOI8[RU]|WIN866|WIN1256)$/;

function encodingWarning(encoding: string): string | undefined {
  if (convertible.test(encoding)) return undefined;
  return `The database has the encoding ${encoding}, so a text may have no form in UTF-8. ` +
    (encoding === "SQL_ASCII"
      ? "Such a text arrives with its bytes unchanged, and a sink may refuse the record"
      : "The server then stops the source for good at that change. Keep such texts out of the tables, or convert the database");
}

function failoverWarning(
  slot: string,
  { offersFailover, getsFailover }: Inspection,
  { waitsForStandby }: Server,
): string | undefined {
  if (getsFailover) {
    return waitsForStandby
      ? undefined
      : "A failover to the standby can lose changes. Set synchronized_standby_slots on the " +
        "primary, and sync_replication_slots on the standby";
  }
  return `A failover to the standby loses replication slot "${slot}" and its unread changes. ` +
    (offersFailover
      ? `Disable the pipeline, and run on a replication connection: ALTER_REPLICATION_SLOT "${slot}" (FAILOVER)`
      : "A primary of PostgreSQL 17 or later can copy the slot to its standbys");
}

/** Lists the tables of a source for the checks of its mirrors at `apply`. */
export function mirroredTables(
  options: SourceOptions,
  stage: StageName,
): Promise<SourceTables> {
  return withDatabase(options, async (sql) => {
    const { plan, slot } = await inspect(sql, options, stage);
    const query = sql<SourceTables["tables"]>`
      select nspname as schema, relname as name, exists (
        select from pg_class part
        where (part.oid = c.oid or part.oid in (select relid from pg_partition_tree(c.oid)))
          and part.relreplident <> 'f' and pg_relation_size(part.reltoastrelid) > 0
      ) as "mayOmit", (
        select coalesce(json_object_agg(tgname, tgenabled in ('A', 'R')), '{}') from pg_trigger
        where tgrelid = any(array(select c.oid union select relid::oid from pg_partition_tree(c.oid)))
          and not tgisinternal
      ) as triggers
      from json_array_elements_text(${
        jsonParameter(sql, plan.tables ?? [])
      }::json) published
      join pg_class c on c.oid = to_regclass(published)
      join pg_namespace n on n.oid = relnamespace order by 1, 2`;
    return {
      database: await databaseIdOf(sql),
      tables: await withBrokenChecks(sql, await byIndex(sql, query)),
      patterns: options.tables?.filter(hasWildcard) ?? [],
      excluded: options.exclude ?? [],
      hasRun: Boolean(slot),
    };
  });
}

/** A check that is NOT VALID lets old rows break it. If the search for one takes too long, the check counts as broken. */
async function withBrokenChecks(
  sql: Sql,
  tables: SourceTables["tables"],
): Promise<SourceTables["tables"]> {
  const checks = await sql<(TableName & { check: string; query: string })[]>`
    select nspname as schema, relname as name, conname as check,
      format('select from %s where not (%s) limit 1', conrelid::regclass, pg_get_expr(conbin, conrelid)) as query
    from pg_constraint join pg_class c on c.oid = coalesce(pg_partition_root(conrelid), conrelid)
    join pg_namespace n on n.oid = relnamespace
    where contype = 'c' and not convalidated and coninhcount = 0`;
  const isOf = (a: TableName, b: TableName): boolean =>
    a.schema === b.schema && a.name === b.name;
  const own = checks.filter((it) => tables.some((table) => isOf(it, table)));
  const timeoutMs = Math.ceil(postgresCheckSearchMs / own.length);
  const broken: typeof own = [];
  for (const each of own) {
    const isBroken = await sql.batch([
      sql`select set_config('statement_timeout', ${`${timeoutMs}`}, true)`,
      sql.unsafe(each.query, [], { simple: false }),
    ]).then(([, rows]) => rows.length > 0, () => true);
    if (isBroken) broken.push(each);
  }
  return tables.map((table) => ({
    ...table,
    brokenChecks: broken.filter((it) => isOf(it, table)).map((it) => it.check),
  }));
}
