/**
 * Says if a draft can take the place of its table by RENAME TABLE. DDL commits, so that is the only way to
 * change types and rows in one step. Views and grants go by the name, and the draft has the indexes.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { unknownType } from "../../shared/column_types/data_type.ts";
import type { OpenDraft } from "../../shared/sql/replace/draft_writer.ts";
import type { Catalog, StoredColumn } from "../../shared/sql/table.ts";
import { FixedColumn, type Widening } from "../../shared/sql/table_change.ts";
import { type Connection, quoted } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import { loginPlanOf } from "../login_plan.ts";
import { CreatedTable } from "./created_table.ts";
import { definitionIn } from "./table.ts";
import { partsOf } from "./table_names.ts";

export interface TablePlace {
  readonly database: string;
  readonly name: string;
}

export function placeOf({ url, table }: SinkOptions): TablePlace {
  const parts = partsOf(table);
  const database = parts.at(-2) ?? loginPlanOf(url).database ?? "";
  return { database, name: parts.at(-1)! };
}

/** Takes the types from the sink's columns in a new draft, or notes why they stay. Returns `madeFrom`. */
export async function untype(
  connection: Connection,
  options: SinkOptions,
  place: TablePlace,
  { name: table, formerTypes: { fixed } }: OpenDraft,
  catalog: Catalog,
): Promise<string | undefined> {
  if (!catalog.isTyped) return;
  const obstacle = await renameObstacle(connection, place, catalog.version);
  const free: Widening[] = [];
  for (const column of catalog.columns) {
    const { name, chosen: from } = column;
    const reason = obstacle ??
      (isEdited(column, catalog) && "a user has changed the column");
    if (from && reason) fixed.set(name, reason);
    else if (from) free.push({ name, from, type: unknownType });
  }
  if (obstacle) return;
  const store = new CreatedTable(connection, { ...options, table });
  const change = async (widened: readonly Widening[]): Promise<void> => {
    try {
      await store.change({ isTyped: true, added: [], widened });
    } catch (error) {
      if (!(error instanceof FixedColumn)) throw error;
      // The draft has the table's indexes, and one of them may refuse a text column.
      if (widened.length === 1) fixed.set(widened[0]!.name, error.message);
      else for (const each of widened) await change([each]);
    }
  };
  if (free.length > 0) await change(free);
  return catalog.version;
}

/** A column that has got no value in the draft takes the table's type before the rename. */
export async function restoreBlank(
  connection: Connection,
  options: SinkOptions,
  table: Catalog,
  draft: Catalog,
): Promise<void> {
  const widened = draft.columns.flatMap(({ name, chosen: from }) => {
    const old = table.columns.find((each) => each.name === name)?.chosen;
    return from?.type.kind === "null" && old ? [{ name, from, ...old }] : [];
  });
  if (widened.length === 0) return;
  const nulls = widened.filter(({ type }) => !/^(null|string)$/.test(type.kind))
    .map(({ name }) => `${quoted(name)} = null`);
  if (nulls.length > 0) {
    await connection.query(`update ${draft.name} set ${nulls}`);
  }
  await new CreatedTable(connection, options)
    .change({ isTyped: true, added: [], widened });
}

/** A change of type would undo a user's NOT NULL, length or collation. */
function isEdited(
  { name, isText, isNotNull }: StoredColumn,
  { keys, version }: Catalog,
): boolean {
  const isKey = keys[0]?.columns.includes(name) ?? false;
  const ownText = isKey ? /^varchar.*_bin/ : /^longtext.*_bin/;
  return isNotNull !== isKey ||
    isText && !ownText.test(definitionIn({ version }, name));
}

/** False also if the user has the privilege only by a pattern. */
export async function hasPrivilege(
  connection: Connection,
  { database }: TablePlace,
  privilege: "ALTER" | "TRIGGER",
): Promise<boolean> {
  return (await connection.lists<[string]>("show grants")).some(([grant]) => {
    const [, list = "", place] = /^GRANT (.+?) ON (.+?)\.\* TO /.exec(grant) ??
      [];
    return ["*", quoted(database)].includes(
      place?.replaceAll("\\", "") ?? "",
    ) &&
      list.split(", ").some((each) =>
        each === privilege || each === "ALL PRIVILEGES"
      );
  });
}

/** Names what the table would lose. `definition` is its CREATE statement. */
export async function renameObstacle(
  connection: Connection,
  table: TablePlace,
  definition: string,
): Promise<string | undefined> {
  const [, constraint] = /^\s*CONSTRAINT (`.+?`)/m.exec(definition) ?? [];
  if (constraint) return `the table has the constraint ${constraint}`;
  // Without the privilege, the server hides the triggers.
  for (const privilege of ["ALTER", "TRIGGER"] as const) {
    if (await hasPrivilege(connection, table, privilege)) continue;
    return `the user lacks the ${privilege} privilege on the database`;
  }
  const [trigger] = await connection.lists<[string]>(
    `select trigger_name from information_schema.triggers
      where event_object_schema = ? and event_object_table = ?`,
    [table.database, table.name],
  );
  const [other] = await referringTables(connection, table);
  return trigger
    ? `the table has the trigger ${quoted(trigger[0])}`
    : other && `a foreign key of ${quoted(other.name)} refers to the table`;
}

/** The server shows only the foreign keys of tables on which the user has a privilege. */
export async function referringTables(
  connection: Connection,
  { database, name }: TablePlace,
  except: readonly TablePlace[] = [],
): Promise<readonly TablePlace[]> {
  const others = await connection.lists<[string, string]>(
    `select distinct constraint_schema, table_name from information_schema.referential_constraints
      where unique_constraint_schema = ? and referenced_table_name = ?`,
    [database, name],
  );
  return others.filter(([database, name]) =>
    !except.some((each) => each.database === database && each.name === name)
  ).map(([database, name]) => ({ database, name }));
}

/** A hidden foreign key follows the old table, and shows only by refusing its drop. That table then takes its name back. */
export async function dropOrRestore(
  connection: Connection,
  target: string,
  old: string,
  swapped: number,
): Promise<void> {
  const isReferred = await connection
    .query(`set foreign_key_checks = 1; drop table ${old}`)
    .then(() => false, (error) => [1217, 1451, 3730].includes(error.errno));
  if (!isReferred) return;
  const draft = old.replace(/_old$/, "");
  await connection.query(
    `rename table ${target} to ${draft}, ${old} to ${target}`,
  );
  throw new ConveyorError(
    swapped > 1 ? Code.Unknown : Code.FailedPrecondition,
    `${target} keeps its old rows, because a foreign key of a table that the user cannot see refers to it. Drop that key, or use a new table`,
  );
}
