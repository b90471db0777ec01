/**
 * Relaxes at the target what the source has relaxed. A notice can come after the rows that need it, and can
 * miss a rule that was away for a short time. So a rule of the source also goes when it refuses a row of the source.
 */
import type postgres from "postgres";
import type { TableName } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Queries } from "../database.ts";
import type { Alteration } from "./alteration.ts";
import { allowNullSql } from "./columns.ts";
import { isOfCutover } from "./cutover_rules.ts";
import { withoutDependents } from "./dependents.ts";
import { addSparePartition } from "./partitions.ts";
import { sqlNameOf } from "./sql_names.ts";
import type { RulesPlan } from "./table_plan.ts";
import { including } from "./table_state.ts";
import {
  columnOf,
  keyIndexOf,
  readCatalog,
  type TargetTable,
} from "./target_table.ts";

/** A constraint, an index or a generated column of the table, or of one of its partitions. */
interface Rule {
  readonly name: string;
  /** The names of its parts in partitions. The server's errors have these names. */
  readonly aliases: readonly string[];
  readonly isPrimary: boolean;
  readonly isUnproven: boolean;
  readonly removal: string;
  /** Null for a generated column. */
  readonly definition: string | null;
  /** Lacks the new name. */
  readonly renaming: string;
}

/** A statement that fails leaves its rule, until a row breaks it. */
export async function followRules(
  alteration: Alteration,
  { dropped, renamed, optional, state }: RulesPlan,
  keyIndex: string | undefined,
): Promise<void> {
  const { sql, sqlName, claim } = alteration;
  const constraints = [...state.constraints];
  let { required } = state;
  const rules = dropped.length + renamed.length > 0
    ? await readRules(sql, sqlName)
    : [];
  for (const { name } of [...dropped, ...renamed.map(([old]) => old)]) {
    await sql`delete from conveyor.set_aside
      where table_id = ${claim.id} and kind in ('constraint', 'index') and name = ${name}`;
  }
  for (const gone of dropped) {
    const rule = rules.find(({ name }) => name === gone.name);
    if (!rule || rule.name === keyIndex) continue;
    if (rule.isPrimary || await alteration.attempt(rule.removal)) {
      constraints.push(gone);
    }
  }
  for (const [old, now] of renamed) {
    const rule = rules.find(({ name }) => name === old.name);
    if (rule && await alteration.attempt(rule.renaming + identifier(now))) {
      constraints.push(old);
    }
  }
  for (const name of optional) {
    if (await alteration.attempt(allowNullSql(sqlName, name))) {
      required = including(required, name);
    }
  }
  alteration.state = { ...state, constraints, required };
}

/** Runs a statement with the source's rows, and relaxes each rule of the source that refuses it. */
export async function writeRelaxed(
  alteration: Alteration,
  text: string,
  key: readonly string[],
): Promise<void> {
  for (;;) {
    const refusal = await alteration.attempt(() => alteration.write(text));
    if (!refusal) return;
    if (await relax(alteration, refusal, key)) continue;
    const isOfValue = /^(22|54)/.test(refusal.code);
    if (isOfValue && await writeWithoutOne(alteration, text, key)) return;
    throw refusal;
  }
}

/** The error of an expression does not name its rule, so this tries the statement without each rule of the source. */
async function writeWithoutOne(
  alteration: Alteration,
  text: string,
  key: readonly string[],
): Promise<boolean> {
  const { sql, sqlName, state } = alteration;
  const keyIndex = keyIndexOf(await alteration.table(), key)?.name;
  for (const { name, removal, definition } of await readRules(sql, sqlName)) {
    if (name === keyIndex) continue;
    if (!state.constraints.some((each) => each.name === name)) continue;
    if (
      await alteration.attempt(async () => {
        await alteration.run(removal);
        await alteration.write(text);
      })
    ) continue;
    const reason = "a row of the source breaks it";
    await alteration.setAside({ kind: "constraint", name, reason, definition });
    return true;
  }
  return false;
}

/** Takes away the rule that has refused a row. False if that is no rule of the source. */
export async function relax(
  alteration: Alteration,
  refusal: postgres.PostgresError,
  key: readonly string[],
): Promise<boolean> {
  const { code, schema_name: schema, table_name, data_type_name } = refusal;
  const { constraint_name: constraint, column_name: column } = refusal;
  const { state } = alteration;
  if (!code.startsWith("23") || schema === undefined) return false;
  if (data_type_name) {
    return relaxDomain(
      alteration,
      { schema, name: data_type_name },
      constraint,
    );
  }
  if (table_name === undefined) return false;
  const refusing = { schema, name: table_name };
  if (!await isInFamily(alteration, refusing)) return false;
  if (refusal.routine === "ExecFindPartition") {
    return state.hasPartitions && addSparePartition(alteration, refusing);
  }
  if (column !== undefined) {
    const table = await alteration.table();
    // A source before version 18 tells nothing of its generated columns.
    const isOfSource = state.required.includes(column) ||
      columnOf(table, column)?.isGenerated ||
      await isOfCutover(alteration.sql, table.id, "not null", column);
    if (!isOfSource || key.includes(column)) return false;
    const primary = table.uniqueKeys.find(({ isPrimary }) => isPrimary);
    if (primary?.parts.some((part) => part.column === column)) {
      await dropKey(alteration, table, primary.name);
    }
    for (const name of new Set([table.sqlName, sqlNameOf(refusing)])) {
      await alteration.run(allowNullSql(name, column));
    }
    return true;
  }
  return constraint !== undefined && dropRule(alteration, constraint, key);
}

async function dropRule(
  alteration: Alteration,
  refusing: string,
  key: readonly string[],
): Promise<boolean> {
  const rule = (await readRules(alteration.sql, alteration.sqlName))
    .find(({ name, aliases }) => [name, ...aliases].includes(refusing));
  const table = await alteration.table();
  if (!rule || rule.name === keyIndexOf(table, key)?.name) return false;
  const { name, definition } = rule;
  const isOfSource =
    alteration.state.constraints.some((it) => it.name === name) ||
    await isOfCutover(alteration.sql, table.id, "index", name);
  if (!isOfSource) return false;
  if (rule.isPrimary) await dropKey(alteration, table, name);
  else await alteration.run(rule.removal);
  const reason = "a row of the source breaks it";
  await alteration.setAside({ kind: "constraint", name, reason, definition });
  return true;
}

function dropKey(
  alteration: Alteration,
  table: TargetTable,
  key: string,
): Promise<void> {
  const text = `alter table ${table.sqlName} drop constraint ${
    identifier(key)
  }`;
  return withoutDependents(
    alteration,
    table,
    { key },
    () => alteration.run(text),
  );
}

async function relaxDomain(
  alteration: Alteration,
  domain: TableName,
  constraint: string | undefined,
): Promise<boolean> {
  const { sql, state } = alteration, refusing = sqlNameOf(domain);
  if (!state.domains.includes(refusing)) return false;
  // The server names the outermost domain.
  const rules = await readCatalog(
    sql,
    sql<Pick<Rule, "removal" | "definition">[]>`
      with recursive domains(id) as (
        select to_regtype(${refusing})::oid union select typbasetype from domains join pg_type on oid = id
      ), named(name) as (select ${constraint ?? null}::text)
      select format('alter domain %s drop constraint %I', id::regtype, conname) as removal,
        format('alter domain %s add constraint %I %s', id::regtype, conname, pg_get_constraintdef(oid)) as definition
      from domains join pg_constraint on contypid = id join named on conname = name
      union all
      select format('alter domain %s drop not null', id::regtype), format('alter domain %s set not null', id::regtype)
      from domains join pg_type on oid = id and typnotnull join named on name is null`,
  );
  for (const { removal, definition } of rules) {
    await alteration.run(removal);
    await alteration.setAside({
      kind: "constraint",
      name: `${constraint ?? "NOT NULL"} of ${refusing}`,
      reason: "a row of the source breaks it",
      definition,
    });
  }
  return rules.length > 0;
}

/** A trigger that is always enabled can make another table refuse a row. */
async function isInFamily(
  { sql, sqlName }: Alteration,
  table: TableName,
): Promise<boolean> {
  const name = sqlNameOf(table);
  const [row] = await sql`
    select to_regclass(${sqlName}) in (to_regclass(${name}), pg_partition_root(to_regclass(${name}))) as found`;
  return row!.found === true;
}

/** The names of the checks that are NOT VALID. */
export async function unprovenChecks(
  sql: Queries,
  sqlName: string,
): Promise<string[]> {
  const rules = await readRules(sql, sqlName);
  return rules.filter(({ isUnproven }) => isUnproven).map(({ name }) => name);
}

/** A foreign key of another table goes with the unique key that it needs, as it did at the source. */
function readRules(sql: Queries, sqlName: string): Promise<readonly Rule[]> {
  return readCatalog(
    sql,
    sql<Rule[]>`
      with family(member) as (
        select to_regclass(${sqlName}) union select relid from pg_partition_tree(to_regclass(${sqlName}))
      ), rules as (
        select conname as name, case when contype <> 'f' then conindid end as index,
          contype = 'p' as "isPrimary", contype = 'c' and not convalidated as "isUnproven",
          format('alter table %s drop constraint %I cascade', member, conname) as removal,
          format('alter table %s add constraint %I %s', member, conname, pg_get_constraintdef(oid)) as definition,
          format('alter table %s rename constraint %I to ', member, conname) as renaming
        from family join pg_constraint on conrelid = member
        where contype in ('c', 'f', 'p', 'u', 'x') and coninhcount = 0 and conparentid = 0
        union all
        select relname, oid, false, false, format('drop index %s cascade', oid::regclass),
          replace(pg_get_indexdef(oid), ' ON ONLY ', ' ON '), format('alter index %s rename to ', oid::regclass)
        from family join pg_index on indrelid = member join pg_class on oid = indexrelid
        where not relispartition
          and not exists(select from pg_constraint where conindid = indexrelid and contype <> 'f')
        union all
        select attname, null, false, false,
          format('alter table %s alter %I drop expression, alter %2$I drop not null', attrelid::regclass, attname),
          null, format('alter table %s rename %I to ', attrelid::regclass, attname)
        from pg_attribute where attrelid = to_regclass(${sqlName}) and attgenerated = 's' and not attisdropped
      )
      select *, to_json(array(
        select relname from pg_partition_tree(nullif(index, 0)) join pg_class on oid = relid
      )) as aliases from rules`,
  );
}
