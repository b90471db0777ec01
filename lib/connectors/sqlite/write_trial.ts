/** Tries at `apply` what a sink will do, and leaves no change. */
import { dirname, resolve } from "node:path";
import type { StageContext } from "../shared/contract/contract.ts";
import { isInside } from "../shared/files/granted_path.ts";
import { type Table, tableMisfit } from "../shared/sql/table.ts";
import type { Database } from "./database.ts";
import type { SinkOptions } from "./definition.ts";
import { insertOf } from "./inserts.ts";

/** Throws if the file or its folder is read-only. Only a real change makes SQLite create its journal. */
export async function tryWrite(
  database: Database,
  { path }: SinkOptions,
  { dirs }: StageContext,
): Promise<void> {
  if (!database.exists) return tryFolder(dirname(resolve(path)), dirs);
  await database.write(() => {
    const [row] = database.all<{ user_version: bigint }>("pragma user_version");
    database.exec(`pragma user_version = ${row!.user_version}`);
    // `write` commits, so it gets an empty transaction.
    database.exec("rollback; begin");
  });
}

/** SQLite compiles the triggers and foreign keys with the statement, so their faults show too. */
export function tryInsert(
  database: Database,
  options: SinkOptions,
  table: Table,
): Promise<void> {
  const { columns, requiredColumns, onConflict } = table;
  const unset = requiredColumns.map(({ name }) => name)
    .filter((name) => !columns.some((each) => each.name === name));
  return database.read(() => {
    if (columns.length > 0) database.prepared(insertOf(columns, table, 1));
    // An update keeps the values of an existing row, and a trigger can store the record elsewhere.
    if (unset.length === 0 || onConflict === "update") return;
    const triggers = database.all(
      "select 1 from sqlite_schema where type = 'trigger' and tbl_name = ? collate nocase",
      options.table,
    );
    if (triggers.length > 0) return;
    throw tableMisfit(
      options,
      `these columns are NOT NULL and get no value: ${
        unset.join(", ")
      }. Add them to "columns", or give them a default`,
    );
  });
}

/** The sink creates missing folders. The router may have no right to the folder above them. */
function tryFolder(dir: string, granted: StageContext["dirs"]): void {
  if (granted && !granted.some((folder) => isInside(folder, dir))) return;
  try {
    Deno.removeSync(Deno.makeTempFileSync({ dir, prefix: "." }));
  } catch (error) {
    if (error instanceof Deno.errors.NotCapable) return;
    if (!(error instanceof Deno.errors.NotFound) || dirname(dir) === dir) {
      throw error;
    }
    tryFolder(dirname(dir), granted);
  }
}
