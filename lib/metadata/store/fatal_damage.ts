/**
 * Detects damage in the parts of a file that Deno KV reads by itself: its queues, its counter of
 * versions, and its index of expiring keys. If it meets damage there, it ends the whole process or
 * cannot commit. These parts are nearly empty, so the check is quick for a file of any size.
 */
import { DatabaseSync } from "node:sqlite";
import { messageOf } from "../../base/errors.ts";

/** The words of SQLite for bad contents. A full or failing disk has others. */
export const damageReasons = /not a database|malformed|unsupported file format/;

const smallTables = ["queue", "queue_running", "data_version"];

/** True if the file at `path` has such damage. False if it cannot be read: Deno KV reports why. */
export function hasFatalDamage(path: string): boolean {
  try {
    using database = new DatabaseSync(path, { readOnly: true });
    database.prepare("SELECT k FROM kv WHERE expiration_ms >= 0 LIMIT 1").get();
    return smallTables.some((table) =>
      database.prepare(`PRAGMA quick_check(${table})`).get()
        ?.["quick_check"] !== "ok"
    );
  } catch (error) {
    return damageReasons.test(messageOf(error));
  }
}
