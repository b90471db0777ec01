/** What makes a record the delete or the truncate of a table, whatever a function has done to its payload. */
export type Removal = "delete" | "truncate";

/** A change of a database has one of these entries in its metadata. */
export const changeStreamEntries: readonly string[] = [
  "postgres.lsn",
  "mysql.gtid",
];

/** Users' own events can have such a type too, so one of `changeStreamEntries` must confirm it. */
export function removalOfType(recordType: string): Removal | undefined {
  if (recordType.endsWith(".delete")) return "delete";
  return recordType.endsWith(".truncate") ? "truncate" : undefined;
}

/** An update that changes a key removes the old key. It has both keys in these entries of its metadata, as JSON objects. */
export const oldKeyEntry = "change.old_key";
export const newKeyEntry = "change.new_key";
