/** The checks of a ClickHouse mirror at `apply`. */
import { listed } from "../../shared/mirror/name_list.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import { identifier, literal } from "./layout.ts";
import type { MirrorServer } from "./server.ts";

const rightsForRows = "INSERT, SELECT";
const rightsForNewTable =
  `CREATE TABLE, ALTER COMMENT COLUMN, ${rightsForRows}`;

/** Throws if the mirror can store nothing in one of these tables. */
export async function checkDatabase(
  server: MirrorServer,
  database: string,
  targets: readonly string[],
): Promise<void> {
  const [found] = (await server.rows<[string, string[]]>(
    "SELECT toString(getSetting('readonly')), " +
      `(SELECT groupArray(name) FROM system.tables WHERE database = ${
        literal(database)
      }) FROM system.databases WHERE name = ${literal(database)}`,
  ))!;
  if (found === undefined) {
    throw mirrorStop(
      `The database ${JSON.stringify(database)} does not exist, or the user ` +
        `may not see it. Run: CREATE DATABASE ${identifier(database)}`,
    );
  }
  const [readOnly, tables] = found;
  if (readOnly !== "0") {
    throw mirrorStop(
      `The user may not write: the setting "readonly" is ${readOnly}`,
    );
  }
  const all = `${identifier(database)}.*`;
  if (await server.hasGrant(`${rightsForNewTable} ON ${all}`)) return;
  for (const target of targets) {
    const rights = tables.includes(target) ? rightsForRows : rightsForNewTable;
    const table = `${identifier(database)}.${identifier(target)}`;
    if (await server.hasGrant(`${rights} ON ${table}`)) continue;
    throw mirrorStop(
      `The user lacks a right to ${table}. Grant it: CREATE TABLE, ALTER, INSERT, SELECT ON ${all}`,
    );
  }
}

/** A materialized view is a trigger for inserts, and a mirror writes each change as an insert. */
export async function viewWarnings(
  server: MirrorServer,
  database: string,
  targets: readonly string[],
): Promise<string[]> {
  const views = await server.rows<[string, string]>(
    `SELECT name, arrayJoin(dependencies_table) FROM system.tables WHERE database = ${
      literal(database)
    }`,
  );
  const labels = views!.filter(([table]) => targets.includes(table)).map((
    [table, view],
  ) => `${view} on ${table}`);
  if (labels.length === 0) return [];
  return [
    `The target has materialized views: ${listed(labels)}. ` +
    "They see each update, delete and copy of a row as a further row, so their counts and sums differ from the source's",
  ];
}
