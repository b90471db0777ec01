/**
 * Detects damage in the parts of a file that Deno KV reads by itself: its queues, its counter of
 * versions, and its index of expiring keys. If it meets damage there, it ends the whole process or
 * cannot commit. These parts are nearly empty, so the check is quick for a file of any size.
 */
import { DatabaseSync } from "node:sqlite";
import { messageOf } from "../../../base/errors.ts";
import { openDatabaseFile } from "../../../base/database_file.ts";

/** The words of SQLite for bad contents. A full or failing disk has others. */
export const damageReasons = /not a database|malformed|unsupported file format/;

const smallTables = ["queue", "queue_running", "data_version"];

/** A kill during the creation of a file leaves it without tables, or with a journal that only a writer can roll back. */
const unfinishedReasons = /no such table|attempt to write a readonly database/;

/** True if the file at `path` has such damage. A missing file has none. Throws if the file cannot be checked. */
export function hasFatalDamage(path: string): boolean {
  try {
    // SQLite would report a folder as a failing disk.
    if (!Deno.statSync(path).isFile) {
      throw new Error("it is not a file");
    }
    using database = openDatabaseFile(
      path,
      (at) => new DatabaseSync(at, { readOnly: true }),
    );
    database.prepare("SELECT k FROM kv WHERE expiration_ms >= 0 LIMIT 1").get();
    return smallTables.some((table) =>
      database.prepare(`PRAGMA quick_check(${table})`).get()
        ?.["quick_check"] !== "ok"
    );
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    const reason = messageOf(error);
    if (damageReasons.test(reason)) return true;
    if (unfinishedReasons.test(reason)) return false;
    throw error;
  }
}
