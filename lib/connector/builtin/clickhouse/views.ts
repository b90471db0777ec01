/**
 * If a materialized view fails at a row, the table can keep the whole insert, and each half of the
 * batch would add its rows again. So the sink first runs the query of each view on the rows alone.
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
    "SELECT name, as_select AS select FROM system.tables WHERE (database, name) IN (" +
      "SELECT arrayJoin(arrayZip(dependencies_database, dependencies_table)) FROM system.tables " +
      "WHERE database = {database:String} AND name = {table:String})",
  );
  const selects: Rehearsal[] = [];
  const untried = new Set(table.views);
  for (const view of views) {
    const select = onRows(view.select, options, table);
    if (!select || !await canRun(server, select)) continue;
    selects.push(select);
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
  const bare = (name?: string) => name?.replace(/^`|`$/g, "");
  const from = select.matchAll(/\bFROM (\w+|`[^`]+`)\.(\w+|`[^`]+`)( AS )?/g)
    .find((each) => bare(each[1]) === database && bare(each[2]) === table);
  if (!from) return undefined;
  const { 0: all, 2: name, 3: alias, index } = from;
  const described = quoted(structure.join(", "), "'");
  return [
    `${select.slice(0, index)}FROM format(JSONEachRow, ${described}, `,
    `) AS ${alias ? "" : name}${select.slice(index + all.length)}`,
  ];
}

function quoted(text: string, mark: string): string {
  return mark + text.replaceAll("\\", "\\\\").replaceAll(mark, `\\${mark}`) +
    mark;
}

/** False if the user lacks a right, or the query needs the real table. */
function canRun(server: ClickHouse, select: Rehearsal): Promise<boolean> {
  return server.rehearse(select, noRows).then(() => true, (error) => {
    const isOutage = error instanceof ConveyorError &&
      (error.code === Code.Unavailable || error.code === Code.DeadlineExceeded);
    if (isOutage) throw error;
    return false;
  });
}
