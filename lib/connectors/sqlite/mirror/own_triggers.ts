/** Says at `apply` what the user's triggers will see. A mirror writes the last state of each row with an upsert. */
import { listed } from "../../shared/mirror/name_list.ts";
import type { Database } from "../database.ts";

export function triggerWarnings(
  database: Database,
  targets: readonly string[],
): string[] {
  const labels = database.all<{ label: string }>(
    `select name || ' on ' || tbl_name as label from sqlite_schema
      where type = 'trigger' and tbl_name collate nocase in (select value from json_each(?)) order by 1`,
    JSON.stringify(targets),
  ).map(({ label }) => label);
  if (labels.length === 0) return [];
  return [
    `The target has triggers of its own: ${listed(labels)}. ` +
    "They see the mirror's writes, which differ from the source's events. " +
    "BEFORE INSERT and each UPDATE OF also fire for any update. " +
    "Several changes of a row can arrive as one, and rows can arrive in another order. " +
    "An update of a key arrives as DELETE and INSERT. Each copy writes all rows",
  ];
}
