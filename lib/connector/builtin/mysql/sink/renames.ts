/**
 * Says if a draft can take the place of its table by RENAME TABLE. DDL commits, so that is the only way to
 * change types and rows in one step. Views and grants go by the name, and the draft has the indexes.
 */
import { type Connection, quoted } from "../connection.ts";

export interface TablePlace {
  readonly database: string;
  readonly name: string;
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
  const other = await referringTable(connection, table);
  return trigger
    ? `the table has the trigger ${quoted(trigger[0])}`
    : other && `a foreign key of ${other} refers to the table`;
}

/** The server shows only the foreign keys of tables on which the user has a privilege. */
export async function referringTable(
  connection: Connection,
  { database, name }: TablePlace,
  except: readonly TablePlace[] = [],
): Promise<string | undefined> {
  const others = await connection.lists<[string, string]>(
    `select constraint_schema, table_name from information_schema.referential_constraints
      where unique_constraint_schema = ? and referenced_table_name = ?`,
    [database, name],
  );
  const other = others.find(([database, name]) =>
    !except.some((each) => each.database === database && each.name === name)
  );
  return other && quoted(other[1]);
}
