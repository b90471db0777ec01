/** Turns a cascade into statements of the open transaction. A table gets an index at the first cascade that needs one. */
import type { CascadeNotice } from "../../../../data/table_change.ts";
import {
  cascadeRows,
  indexesOf,
  type StepTable,
} from "../../../../mirror/cascade_query.ts";
import { cascadeWait } from "../../../../mirror/stops.ts";
import { digest } from "../../../digest.ts";
import { identifier } from "../../../sql/clauses.ts";
import { valueSql } from "./conversions.ts";
import {
  muting,
  sameKey,
  type Statement,
  type TablePair,
} from "./table_statements.ts";
import type { PostgresTarget } from "./target.ts";
import { alone, columnOf } from "./target_table.ts";
import { usableName } from "./usable_names.ts";

const textTypes = /^(text|character|character varying|bpchar|.*citext)$/;
const numberTypes = /^(smallint|integer|bigint|numeric)$/;
const encoder = new TextEncoder();
/** The indexes that a table has, and those that the transaction of a pair creates. */
const indexed = new WeakMap<object, Set<string>>();

/** `pairs` has the table of each step. */
export async function addCascade(
  target: PostgresTarget,
  pairs: readonly TablePair[],
): Promise<void> {
  const transactions = target.transactions!,
    { table, cascade } = transactions.changes;
  const notice = cascade!;
  const misfit = misfitOf(notice, pairs);
  if (misfit) throw cascadeWait(table, misfit);
  const statements: Statement[] = [];
  for (const [n, pair] of pairs.entries()) {
    for (const parts of indexesOf(notice.steps[n]!, stepTable(pair))) {
      statements.push(...await missingIndex(target, pair, parts));
    }
  }
  statements.push(...muting(pairs.at(-1)!, changesOf(notice, pairs)));
  await transactions.addCascade(statements);
}

function changesOf(
  { values, steps, set = [] }: CascadeNotice,
  pairs: readonly TablePair[],
): Statement[] {
  const last = pairs.at(-1)!, table = alone(last.target), { key } = steps[0]!;
  const arrays = [
    ...key.map((_, n) => values.map((texts) => texts[n]!)),
    set.map(([, text]) => text),
  ].map((texts) => encoder.encode(`{${JSON.stringify(texts).slice(1, -1)}}`));
  const given = key.map(({ column, referenced }, n) =>
    `${valueOf(pairs[0]!, column, `unnest($${n + 1})`)} as ${
      nameOf(referenced)
    }`
  );
  const news = new Map(set.map(([name], n) => [
    nameOf(name),
    valueOf(last, name, `($${arrays.length})[${n + 1}]`),
  ]));
  const rowId = ["tableoid", "ctid"];
  const rows = cascadeRows(
    steps,
    pairs.map(stepTable),
    `select ${given}`,
    rowId,
  );
  // The array makes the server fetch single rows, whatever it guesses about their number.
  const isFound = `t.ctid = any(array(select ctid from _conveyor_found)) and
    (t.tableoid, t.ctid) in (select ${rowId} from _conveyor_found)`;
  const keyNames = last.keyIndex.parts.map((it) => identifier(it.column!));
  const moved = keyNames.map((it) => `${news.get(it) ?? `t.${it}`} as ${it}`);
  const settings = Array.from(news, ([name, value]) => `${name} = ${value}`);
  return [
    // A row that has the new key already is one that the source lacks.
    keyNames.some((it) => news.has(it)) &&
    `delete from ${table} o using (select t.ctid, ${moved} from ${table} t where ${isFound}) m
      where ${
      sameKey(last.target, last.keyIndex, "o", "m")
    } and o.ctid <> m.ctid`,
    news.size > 0
      ? `update ${table} t set ${settings} where ${isFound}`
      : `delete from ${table} t where ${isFound}`,
  ].flatMap((it) => it ? { text: `${rows} ${it}`, arrays, pair: last } : []);
}

function stepTable(pair: TablePair): StepTable {
  return {
    column: nameOf,
    compared: ({ column, ignoresCase }, value) =>
      ignoresCase && textTypes.test(typeOf(pair, column))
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
function misfitOf(
  { values, steps, set = [] }: CascadeNotice,
  pairs: readonly TablePair[],
): string | undefined {
  const kindOf = (pair: TablePair, name: string): string =>
    typeOf(pair, name).replace(textTypes, "text").replace(
      numberTypes,
      "number",
    );
  const refuses = (pair: TablePair, name: string, text: string | null) =>
    text !== null && conversionOf(pair, name)?.takes(text) === false;
  const name =
    steps.flatMap(({ key, loops }, n) =>
      [key, ...loops].flatMap((parts, k) =>
        parts.filter(({ column, referenced }, at) => {
          const pair = pairs[n]!, parent = k > 0 ? pair : pairs[n - 1];
          return parent
            ? kindOf(pair, column) !== kindOf(parent, referenced)
            : values.some((texts) => refuses(pair, column, texts[at]!));
        })
      )
    )[0]?.column ?? set.find((it) => refuses(pairs.at(-1)!, ...it))?.[0];
  return name &&
    `the column ${
      identifier(name)
    } has another type than the key that it refers to. Give both the same type`;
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
  else {log.warn("Cascades read a whole table: let its owner run", {
      statement,
    });}
  return isOwned ? [{ text: statement }] : [];
}

function nameOf(column: string): string {
  return identifier(usableName(column));
}

function typeOf({ target }: TablePair, column: string): string {
  return columnOf(target, usableName(column))!.plainType;
}

function conversionOf({ reader, conversions }: TablePair, column: string) {
  return conversions[reader.names.indexOf(column)];
}

function valueOf(pair: TablePair, name: string, text: string): string {
  const column = columnOf(pair.target, usableName(name))!;
  return valueSql(text, column, conversionOf(pair, name));
}
