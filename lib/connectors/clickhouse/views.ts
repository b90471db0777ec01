/**
 * If a materialized view fails at a row, the table can keep the whole insert, and each half of the
 * batch would add its rows again. So the sink first runs the query of each view on the rows alone,
 * with the types and constraints of the view's target. The views of that target get the result.
 */
import { isOutage } from "../shared/sink/unknown_fault.ts";
import type { ClickHouseOptions } from "./definition.ts";
import { type ClickHouse, noRows, type Rehearsal } from "./server.ts";
import { survivesHalving, type Table } from "./table.ts";

export interface Rehearsals {
  /** The queries of the views, with the rows in place of the table. */
  readonly selects: readonly Rehearsal[];
  /** The views that can still fail in an insert. */
  readonly untried: readonly string[];
  /** True if the target of a view has views too. It then keeps the rows of a failed insert. */
  readonly isChained: boolean;
}

export interface View extends TableName {
  readonly select: string;
  readonly creation: string;
}

interface Target {
  readonly creation: string;
  readonly columns: readonly (readonly [name: string, type: string])[];
}

export interface TableName {
  readonly database: string;
  readonly name: string;
}

/** A table whose inserts run views. */
interface Origin extends TableName {
  /** A table expression with the rows that it gets. Undefined if they cannot be tried. */
  readonly rows: Rehearsal | undefined;
}

export async function rehearsalsOf(
  server: ClickHouse,
  { database, table: name }: ClickHouseOptions,
  table: Table,
): Promise<Rehearsals> {
  const none = { selects: [], untried: [], isChained: false };
  if (table.views.length === 0) return none;
  const selects: Rehearsal[] = [], untried: string[] = [];
  const origins: Origin[] = [{ database, name, rows: rowsOf(table) }];
  const seen = new Map<string, string>();
  for (const origin of origins) {
    for (const view of await viewsOf(server, origin)) {
      if (seen.has(view.creation)) continue;
      seen.set(view.creation, view.name);
      const select = await rehearsalOf(server, view, origin);
      if (select) selects.push(select);
      else untried.push(view.name);
      const rows = select && [`(${select[0]}`, `${select[1]})`] as const;
      const target = targetName(view);
      if (target) origins.push({ ...target, rows });
    }
  }
  // The user may lack the right to see a view.
  untried.push(...new Set(table.views).difference(new Set(seen.values())));
  return seen.size <= 1 && survivesHalving(table)
    ? none
    : { selects, untried, isChained: seen.size > table.views.length };
}

export function viewsOf(
  server: ClickHouse,
  { database, name }: TableName,
): Promise<readonly View[]> {
  return server.select<View>(
    "SELECT database, name, as_select AS select, create_table_query AS creation FROM system.tables WHERE (database, name) IN (" +
      "SELECT arrayJoin(arrayZip(dependencies_database, dependencies_table)) FROM system.tables " +
      `WHERE database = ${quoted(database, "'")} AND name = ${
        quoted(name, "'")
      })`,
  );
}

async function rehearsalOf(
  server: ClickHouse,
  view: View,
  origin: Origin,
): Promise<Rehearsal | undefined> {
  const select = onRows(view.select, origin);
  if (!select || !await canRun(server, select)) return undefined;
  const target = await targetOf(server, view).catch(unlessOutage);
  const stored = target && intoTarget(select, target);
  return stored && await canRun(server, stored) ? stored : select;
}

function rowsOf({ columns }: Table): Rehearsal {
  const structure = columns.map(({ name, type, defaultSql }) =>
    `${quoted(name, "`")} ${type}${defaultSql && ` DEFAULT ${defaultSql}`}`
  );
  return [`format(JSONEachRow, ${quoted(structure.join(", "), "'")}, `, ")"];
}

/** The server stores the query with the name of the database. */
function onRows(
  select: string,
  { database, name: table, rows }: Origin,
): Rehearsal | undefined {
  const from = select.matchAll(/\bFROM (\w+|`[^`]+`)\.(\w+|`[^`]+`)( AS )?/g)
    .find((each) => bare(each[1]!) === database && bare(each[2]!) === table);
  if (!from || !rows) return undefined;
  const { 0: all, 2: name, 3: alias, index } = from;
  return [
    `${select.slice(0, index)}FROM ${rows[0]}`,
    `${rows[1]} AS ${alias ? "" : name}${select.slice(index + all.length)}`,
  ];
}

/** The table after `TO`. */
export function targetName({ creation }: View): TableName | undefined {
  const [, database, name] =
    /^CREATE MATERIALIZED VIEW (?:\w+|`[^`]+`)\.(?:\w+|`[^`]+`) TO (\w+|`[^`]+`)\.(\w+|`[^`]+`)/
      .exec(creation) ?? [];
  return name ? { database: bare(database!), name: bare(name) } : undefined;
}

/** The table after `TO`, with the columns that the view fills. */
async function targetOf(
  server: ClickHouse,
  of: View,
): Promise<Target | undefined> {
  const to = targetName(of);
  if (!to) return undefined;
  const [view, target] = [of, to].map(({ database, name }) =>
    `(${quoted(database, "'")}, ${quoted(name, "'")})`
  );
  const [found] = await server.select<Target>(
    "SELECT create_table_query AS creation, (SELECT groupArray([name, type]) FROM system.columns " +
      `WHERE (database, table) = ${target} AND name IN (SELECT name FROM system.columns WHERE (database, table) = ${view})` +
      `) AS columns FROM system.tables WHERE (database, name) = ${target}`,
  );
  return found;
}

/** A null passes, because an insert can replace it by the column's default. */
function intoTarget(
  [before, after]: Rehearsal,
  { creation, columns }: Target,
): Rehearsal {
  const casts = columns.map(([name, type]) =>
    `CAST(viewed.${quoted(name, "`")}, ${quoted(type, "'")}) AS ${
      quoted(name, "`")
    }`
  );
  const checks = creation
    .matchAll(
      /CONSTRAINT (\S+) CHECK (.+?)(?=, (?:CONSTRAINT|INDEX|PROJECTION) |\) ENGINE = )/g,
    )
    .map(([, name, rule]) =>
      `, throwIf(NOT (${rule}), ${
        quoted(`The target of a view has the constraint ${name}`, "'")
      })`
    );
  return [
    `SELECT *${[...checks].join("")} FROM (SELECT ${casts} FROM (${before}`,
    `${after}) AS viewed SETTINGS cast_keep_nullable = 1)`,
  ];
}

function bare(name: string): string {
  return name.replace(/^`|`$/g, "");
}

export function quoted(text: string, mark: string): string {
  return mark + text.replaceAll("\\", "\\\\").replaceAll(mark, `\\${mark}`) +
    mark;
}

/** False if the user lacks a right, or the query needs the real table. */
async function canRun(server: ClickHouse, select: Rehearsal): Promise<boolean> {
  return await server.rehearse(select, noRows).then(() => true, unlessOutage) ??
    false;
}

function unlessOutage(error: unknown): undefined {
  if (isOutage(error)) throw error;
}
