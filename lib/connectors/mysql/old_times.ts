// Pure: no I/O, no clock, no randomness.
/** MariaDB's format of times from before 10.1. The binlog lacks the size of such a value, so no row of its table can be read. */
import type { TableName } from "../shared/contract/contract.ts";

/** The catalog has it in the type of such a column. */
export const oldTimeMark = "/* mariadb-5.3 */";

/** The reason why the changes of these tables cannot be read, and the way out. */
export function oldTimesWords(tables: readonly TableName[]): string {
  const quoted = (name: string) => `\`${name.replaceAll("`", "``")}\``;
  return "times are in the format of MariaDB 5.3, which the binlog does not describe. " +
    "Turn mysql56_temporal_format on if it is off, also in the server's configuration, and run at the source: " +
    tables.map(({ schema, name }) =>
      `ALTER TABLE ${quoted(schema)}.${quoted(name)} FORCE;`
    ).join(" ");
}
