/**
 * If a materialized view fails at a row, the table can keep the whole insert, and each half of the
 * batch would add its rows again. So the sink first runs the query of each view on the rows alone,
 * with the types and constraints of the view's target.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { ClickHouseOptions } from "./definition.ts";
import { type ClickHouse, noRows, type Rehearsal } from "./server.ts";
import { survivesHalving, type Table } from "./table.ts";

export interface Rehearsals {
  /** The queries of the views, with the rows in place of the table. */
  readonly selects: readonly Rehearsal[];
  /** The views that can still fail in an insert. */
  readonly untried: readonly string[];
}

interface View {
  readonly name: string;
  readonly select: string;
  readonly creation: string;
}

interface Target {
  readonly creation: string;
  readonly columns: readonly (readonly [name: string, type: string])[];
}

export async function rehearsalsOf(
  server: ClickHouse,
  options: ClickHouseOptions,
  table: Table,
): Promise<Rehearsals> {
  if (table.views.length === 0 || survivesHalving(table)) {
    return { selects: [], untried: [] };
  }
  const views = await server.select<View>(
    "SELECT name, as_select AS select, create_table_query AS creation FROM system.tables WHERE (database, name) IN (" +
      "SELECT arrayJoin(arrayZip(dependencies_database, dependencies_table)) FROM system.tables " +
      "WHERE database = {database:String} AND name = {table:String})",
  );
  const selects: Rehearsal[] = [];
  const untried = new Set(table.views);
  for (const view of views) {
    const select = onRows(view.select, options, table);
    if (!select || !await canRun(server, select)) continue;
    const target = await targetOf(server, view).catch(unlessOutage);
    const stored = target && intoTarget(select, target);
    selects.push(stored && await canRun(server, stored) ? stored : select);
    untried.delete(view.name);
  }
  return { selects, untried: [...untried] };
}

/** The server stores the query with the name of the database. */
function onRows(
  select: string,
  { database, table }: ClickHouseOptions,
  { columns }: Table,
): Rehearsal | undefined {
  const structure = columns.map(({ name, type, defaultSql }) =>
    `${quoted(name, "`")} ${type}${defaultSql && ` DEFAULT ${defaultSql}`}`
  );
  const from = select.matchAll(/\bFROM (\w+|`[^`]+`)\.(\w+|`[^`]+`)( AS )?/g)
    .find((each) => bare(each[1]!) === database && bare(each[2]!) === table);
  if (!from) return undefined;
  const { 0: all, 2: name, 3: alias, index } = from;
  const described = quoted(structure.join(", "), "'");
  return [
    `${select.slice(0, index)}FROM format(JSONEachRow, ${described}, `,
    `) AS ${alias ? "" : name}${select.slice(index + all.length)}`,
  ];
}

/** The table after `TO`, with those of its columns that the view fills. */
async function targetOf(
  server: ClickHouse,
  { creation }: View,
): Promise<Target | undefined> {
  const names =
    /^CREATE MATERIALIZED VIEW (\w+|`[^`]+`)\.(\w+|`[^`]+`) TO (\w+|`[^`]+`)\.(\w+|`[^`]+`)/
      .exec(creation)?.slice(1).map((name) => quoted(bare(name), "'"));
  if (!names) return undefined;
  const view = `(${names.slice(0, 2)})`, target = `(${names.slice(2)})`;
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

function quoted(text: string, mark: string): string {
  return mark + text.replaceAll("\\", "\\\\").replaceAll(mark, `\\${mark}`) +
    mark;
}

/** False if the user lacks a right, or the query needs the real table. */
async function canRun(server: ClickHouse, select: Rehearsal): Promise<boolean> {
  return await server.rehearse(select, noRows).then(() => true, unlessOutage) ??
    false;
}

function unlessOutage(error: unknown): undefined {
  const isOutage = error instanceof ConveyorError &&
    (error.code === Code.Unavailable || error.code === Code.DeadlineExceeded);
  if (isOutage) throw error;
}
