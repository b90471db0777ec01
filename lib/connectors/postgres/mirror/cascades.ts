/** Turns a cascade into statements of the open transaction. A table gets an index at the first cascade that needs one. */
import type { CascadeNotice } from "../../../core/records/table_change.ts";
import {
  cascadeRows,
  indexesOf,
  type StepTable,
} from "../../shared/mirror/cascade_query.ts";
import { cascadeWait } from "../../shared/mirror/stops.ts";
import { familyOf } from "../../shared/column_types/postgres_types.ts";
import { digest } from "../../shared/contract/digest.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { valueSql } from "./conversions.ts";
import { muting, type Statement, type TablePair } from "./table_statements.ts";
import type { PostgresTarget } from "./target.ts";
import { alone, columnOf } from "./target_table.ts";
import { usableName } from "./usable_names.ts";

const misfitReason =
  "a foreign key on its way lacks the type of the key that it refers to. Give both the same type at the target";
const encoder = new TextEncoder();
/** Names of indexes. An existing index is listed under its table, and an uncommitted index under its `TablePair`. */
const indexed = new WeakMap<object, Set<string>>();

/** `pairs` has the table of each step. */
export async function addCascade(
  target: PostgresTarget,
  pairs: readonly TablePair[],
): Promise<void> {
  const transactions = target.transactions!,
    { table, cascade } = transactions.changes;
  const notice = cascade!;
  if (hasMisfit(notice, pairs)) throw cascadeWait(table, misfitReason);
  const statements: Statement[] = [];
  for (const [n, pair] of pairs.entries()) {
    for (const parts of indexesOf(notice.steps[n]!, stepTable(pair))) {
      statements.push(...await missingIndex(target, pair, parts));
    }
  }
  statements.push(...muting(pairs.at(-1)!, [changeOf(notice, pairs)]));
  await transactions.addCascade(statements);
}

function changeOf(
  { values, steps, set = [] }: CascadeNotice,
  pairs: readonly TablePair[],
): Statement {
  const last = pairs.at(-1)!, table = alone(last.target), { key } = steps[0]!;
  const arrays = [
    ...key.map((_, n) => values.map((texts) => texts[n]!)),
    set.map(([, text]) => text),
  ].map((texts) => encoder.encode(`{${JSON.stringify(texts).slice(1, -1)}}`));
  const given = key.map(({ column, referenced }, n) =>
    `${valueOf(pairs[0]!, column, `unnest($${n + 1})`)} as ${
      nameOf(last, referenced)
    }`
  );
  const settings = set.map(([name], n) =>
    `${nameOf(last, name)} = ${
      valueOf(last, name, `($${arrays.length})[${n + 1}]`)
    }`
  );
  const { isPartitioned } = last.target;
  const rowId = isPartitioned
    ? last.keyIndex.parts.map(({ sql }) => sql)
    : ["ctid"];
  const rows = cascadeRows(
    steps,
    pairs.map(stepTable),
    `select ${given}`,
    rowId,
  );
  // The array makes the server fetch single rows, whatever it guesses about their number.
  const found = `select ${rowId} from _conveyor_found`;
  const isFound = isPartitioned
    ? `(${rowId}) in (${found})`
    : `ctid = any(array(${found}))`;
  const change = set.length > 0
    ? `update ${table} t set ${settings}`
    : `delete from ${table} t`;
  return { text: `${rows} ${change} where ${isFound}`, arrays, pair: last };
}

function stepTable(pair: TablePair): StepTable {
  return {
    column: (name) => nameOf(pair, name),
    compared: ({ column, ignoresCase }, value) =>
      ignoresCase && kindOf(pair, column) === "text"
        ? `lower(${value}::text collate "C")`
        : value,
    // The offset keeps the server from joining whole tables.
    joined: (columns, condition) =>
      `, lateral (select ${columns} from ${
        alone(pair.target)
      } t where ${condition} offset 0) t`,
  };
}

/** The user can have chosen other types for the columns of a key. */
function hasMisfit(
  { values, steps, set = [] }: CascadeNotice,
  pairs: readonly TablePair[],
): boolean {
  const refuses = (pair: TablePair, name: string, text: string | null) =>
    text !== null && conversionOf(pair, name)?.takes(text) === false;
  return steps.some(({ key, loops }, n) => {
    const pair = pairs[n]!, parent = pairs[n - 1];
    return loops.flat().some((it) =>
      kindOf(pair, it.column) !== kindOf(pair, it.referenced)
    ) ||
      key.some(({ column, referenced }, at) =>
        parent
          ? kindOf(pair, column) !== kindOf(parent, referenced)
          : values.some((texts) => refuses(pair, column, texts[at]!))
      );
  }) || set.some((it) => refuses(pairs.at(-1)!, ...it));
}

async function missingIndex(
  { sql, session: { stage: { log } } }: PostgresTarget,
  pair: TablePair,
  parts: readonly string[],
): Promise<Statement[]> {
  const { target: table } = pair, { id, sqlName, isOwned } = table;
  const name = `conveyor_${digest([`${id}`, ...parts]).slice(0, 16)}`;
  if ([table, pair].some((it) => indexed.get(it)?.has(name))) return [];
  const indexes = await sql.unsafe<{ name: string; columns: string[] }[]>(
    `select relname as name, to_json(array(
        select attname from unnest(indkey[:indnkeyatts - 1]) with ordinality k(attnum, n)
        left join pg_attribute a on attrelid = indrelid and a.attnum = k.attnum order by n)) as columns
      from pg_index join pg_class c on c.oid = indexrelid
      where indrelid = ${id} and indisvalid and indpred is null`,
  );
  const isThere = indexes.some((it) =>
    it.name === name ||
    parts.every((part) =>
      it.columns.slice(0, parts.length).some((it) =>
        it && identifier(it) === part
      )
    )
  );
  const holder = isThere || !isOwned ? table : pair;
  indexed.set(holder, (indexed.get(holder) ?? new Set()).add(name));
  if (isThere) return [];
  const statement =
    `create index if not exists ${name} on ${sqlName} (${parts})`;
  if (isOwned) log.info("Altering the target", { statement });
  else log.warn("Cascades need an index: run as the owner", { statement });
  return isOwned ? [{ text: statement }] : [];
}

function nameOf({ fitting }: TablePair, column: string): string {
  return identifier(usableName(column, fitting));
}

function kindOf({ target, fitting }: TablePair, column: string): string {
  return familyOf(columnOf(target, usableName(column, fitting))!.plainType);
}

function conversionOf({ reader, conversions }: TablePair, column: string) {
  return conversions[reader.names.indexOf(column)];
}

function valueOf(pair: TablePair, name: string, text: string): string {
  const column = columnOf(pair.target, usableName(name, pair.fitting))!;
  return valueSql(text, column, conversionOf(pair, name));
}
