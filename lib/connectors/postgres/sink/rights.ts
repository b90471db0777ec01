/** Finds what keeps a sink from storing records. It changes nothing. */
import postgres from "postgres";
import { tableMisfit } from "../../shared/sql/table.ts";
import {
  isTemporary,
  lockTimeoutOf,
  misfit,
  serverOf,
  type Sql,
  textParameter,
  wordsOf,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { insertOf } from "./inserts.ts";
import type { Column, Table } from "./table.ts";

export interface Findings {
  /** Why no record can be written. */
  readonly obstacle: string | undefined;
  /** What only some records may need. */
  readonly warnings: readonly string[];
  readonly lacks: readonly Lack[];
}

interface Lack {
  readonly name: string;
  readonly grant: string;
}

const lacksSql = `
  select name, format('%s (%I) ON %s', privilege, name, $1::text) as grant
  from json_to_recordset($2::json) as needed (privilege text, name text)
  where not has_column_privilege($1::text, name, privilege)
  union all
  select attname, format('USAGE ON SEQUENCE %s', refobjid::regclass)
  from pg_attrdef d join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid
    join pg_attribute on attrelid = adrelid and attnum = adnum
    join pg_class s on refclassid = 'pg_class'::regclass and s.oid = refobjid
  where adrelid = to_regclass($1::text)
    and case s.relkind when 'S' then not has_sequence_privilege(s.oid, 'usage, update') end`;

/** `$2` has the names of the columns that the stage writes. */
const tableSql = `
  select to_json(array(
      select name from (values ('a', 'INSERT'), ('r', 'SELECT'), ('w', 'UPDATE')) as command (letter, name)
      where row_security_active(c.oid) and not (
        select coalesce(bool_or(polpermissive and can_pass) and bool_and(polpermissive or can_pass), false)
        from pg_policy, lateral (
          select pg_get_expr(
            case letter when 'a' then coalesce(polwithcheck, polqual) else polqual end, polrelid
          ) is distinct from 'false' as can_pass) as rule
        where polrelid = c.oid and polcmd::text in (letter, '*') and exists(
          select from unnest(polroles) id where case id when 0 then true else pg_has_role(id, 'usage') end))
    )) as "withoutPolicy",
    relhasrules or exists(select from pg_trigger where tgrelid = c.oid and tgtype & 7 = 7) as "mayRedirect",
    relkind = 'v' and pg_relation_is_updatable(c.oid, true) & 8 = 0 as "isFixedView",
    exists(select from pg_index where indrelid = c.oid and not indimmediate) as "isDeferred",
    relkind = 'p' and not exists(select from pg_partition_tree(c.oid) where isleaf) as "lacksPartitions",
    (select string_agg(quote_ident(attname), ', ') from pg_attribute join pg_type t on t.oid = atttypid
      where attrelid = c.oid and attnum > 0 and attnotnull and not atthasdef and attidentity = ''
        and typtype <> 'd' and relkind = 'r' and not relhasrules
        and not exists(select from pg_trigger where tgrelid = c.oid and not tgisinternal)
        and not $2::jsonb ? attname) as unset
  from pg_class c where c.oid = to_regclass($1)`;

export async function requirePrimary(
  sql: Sql,
  options: SinkOptions,
): Promise<void> {
  const [server] = await sql`
    select pg_is_in_recovery() as "isStandby", current_setting('transaction_read_only') = 'on' as "isReadOnly"`;
  if (!server!.isReadOnly) return;
  throw misfit(
    `Cannot write to ${serverOf(options)}: ` +
      (server!.isStandby
        ? 'it is a read-only standby. Name the primary in "url", or add target_session_attrs=read-write to a URL with several hosts'
        : "it is read-only for this user. Turn default_transaction_read_only off"),
  );
}

export async function findingsOf(sql: Sql, table: Table): Promise<Findings> {
  const { name, columns, key, onConflict, versionColumn } = table;
  const needed = columns.flatMap((column) => {
    const isKey = key.includes(column.name);
    const isSet = onConflict === "update" && !isKey && !column.isAlwaysIdentity;
    // The server wants SELECT for each column of `excluded` that an update reads.
    return [
      "INSERT",
      ...isSet ? ["UPDATE"] : [],
      ...isSet || isKey || column === versionColumn ? ["SELECT"] : [],
    ].map((privilege) => ({ privilege, name: column.name }));
  });
  const ask = (query: string, list: unknown) =>
    sql.unsafe(
      query,
      [name, JSON.stringify(list)].map((text) => textParameter(sql, text)),
    );
  const written = columns.map(({ name }) => name);
  const [, found, [facts]] = await sql.batch([
    lockTimeoutOf(sql),
    ask(lacksSql, needed),
    ask(tableSql, written),
  ]);
  const lacks = found.map(({ name, grant }): Lack => ({ name, grant }));
  const { withoutPolicy, mayRedirect, unset } = facts!;
  const { isFixedView, lacksPartitions, isDeferred } = facts!;
  // With a key, the server also reads the new row.
  const command = ["INSERT", ...key.length > 0 ? ["SELECT"] : []]
    .find((each) => withoutPolicy.includes(each));
  const policyText = command &&
    `row security has no policy that lets this user ${command}. Create one`;
  const unsetText = unset &&
    `these columns are NOT NULL and get no value: ${unset}. Add them to "columns", or give them a default`;
  const updates = onConflict === "update";
  const obstacle = [
    // A rule or a BEFORE trigger can store the record elsewhere.
    !mayRedirect && policyText,
    isFixedView &&
    "it is a view that takes no INSERT. Name a table, or add an INSTEAD OF trigger",
    lacksPartitions && "it has no partition. Create one",
    isDeferred && onConflict === "nothing" && key.length === 0 &&
    'on_conflict cannot use its deferrable constraint. Name another unique key in "key", or make the constraint immediate',
    !updates && unsetText,
    lacks.some(({ name }) => !written.includes(name)) &&
    `the user lacks privileges. ${grantText(lacks)}`,
  ].find(Boolean);
  const warnings = [
    mayRedirect && policyText &&
    `No row can be written to ${name} itself: ${policyText}`,
    updates && unsetText &&
    `No new row can be written to ${name}: ${unsetText}`,
    updates && withoutPolicy.includes("UPDATE") &&
    `No row of ${name} can be changed: row security has no policy that lets this user UPDATE. Create one`,
    lacks.length > 0 &&
    `The user lacks privileges, and records that need them will wait. ${
      grantText(lacks)
    }`,
  ].filter(Boolean);
  return { obstacle, warnings, lacks };
}

/** Lets the server plan the INSERT of a usual record. Throws FailedPrecondition if it cannot work. */
export async function tryInsert(
  sql: Sql,
  options: SinkOptions,
  table: Table,
  { obstacle, lacks }: Findings,
): Promise<void> {
  if (obstacle) throw tableMisfit(options, obstacle);
  const parameters = usualColumns(table, lacks).map((column) => ({
    column,
    input: column.input,
    count: 1,
    isDelete: false,
    bytes: new Uint8Array(0),
  }));
  if (parameters.length === 0) return;
  try {
    const [, plan] = await sql.batch([
      lockTimeoutOf(sql),
      sql.unsafe(
        `explain (format json) ${
          insertOf(parameters, table, table.onConflict)
        }`,
        parameters.map(() => textParameter(sql, null)),
      ),
    ]);
    if (plan[0]!["QUERY PLAN"].length > 0) return;
    throw tableMisfit(options, "a rule drops each row. Remove that rule");
  } catch (error) {
    if (!(error instanceof postgres.PostgresError) || isTemporary(error)) {
      throw error;
    }
    // The NULLs of this trial are to blame.
    if (/^2[23]/.test(error.code)) return;
    const wayOut = lacks.length > 0 ? `. ${grantText(lacks)}` : "";
    throw tableMisfit(options, wordsOf(error) + wayOut);
  }
}

/** The columns that each record needs, and one more. That is a column with all privileges, if there is one. */
function usualColumns(table: Table, lacks: readonly Lack[]): Column[] {
  const isNeeded = (column: Column): boolean =>
    !table.matchesByName || table.keyColumns.includes(column) ||
    column === table.versionColumn ||
    column.isNotNull && !column.hasDefault && !column.hasTrigger;
  const others = table.columns.filter((column) => !isNeeded(column));
  const other =
    others.find((column) => lacks.every(({ name }) => name !== column.name)) ??
      others[0];
  const needed = table.columns.filter(isNeeded);
  const hasValue = needed.length > table.keyColumns.length;
  return hasValue || !other ? needed : [...needed, other];
}

function grantText(lacks: readonly Lack[]): string {
  return `Grant ${lacks.map(({ grant }) => grant).join(", ")}`;
}
