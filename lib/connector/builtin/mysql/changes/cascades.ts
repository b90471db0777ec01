/** Finds the foreign keys that change rows without events in the binlog. */
import type { TableName } from "../../../contract.ts";
import { type Cascade, cascadesIn } from "../binlog/statement.ts";
import { Words } from "../binlog/words.ts";
import { type Connection, quoted } from "../connection.ts";
import { isServerError, isTemporary } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";

const missing = { database: 1049, table: 1146 };

/** The option `cascades`. It is `ignore` for a server that logs such changes. */
export async function cascadeRule(
  db: Connection,
  { cascades }: SourceOptions,
): Promise<SourceOptions["cascades"]> {
  const [row] = await db.lists<[string, string]>(
    "show global variables like 'innodb_native_foreign_keys'",
  );
  return row?.[1] === "OFF" ? "ignore" : cascades;
}

/** Undefined if the user may not read the table. */
export async function cascadesOf(
  db: Connection,
  { schema, name }: TableName,
): Promise<Cascade[] | undefined> {
  try {
    // The catalog of MariaDB hides foreign keys from a user who may only read.
    const [row] = await db.lists<[string, string]>(
      `show create table ${quoted(schema, name)}`,
    );
    return row![1].includes("FOREIGN KEY")
      ? cascadesIn(new Words(row![1], schema))
      : [];
  } catch (error) {
    if (!isServerError(error) || isTemporary(error)) throw error;
    return Object.values(missing).includes(error.errno) ? [] : undefined;
  }
}

/** Continues "a foreign key". */
export function cascadeWords(tables: string, isMirror: boolean): string {
  const copy = isMirror
    ? '"cascades: copy" to copy such a table again after each of them, or '
    : "";
  return `deletes or updates rows of ${tables}, and the server does not log these changes. ` +
    `Set ${copy}"cascades: ignore" to read only the other changes, or name the table in "exclude"`;
}
