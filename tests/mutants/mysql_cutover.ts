/** Bugs that let a move from MySQL or MariaDB lose a write, or give a number twice. */
import type { Mutant } from "./mutant.ts";

const bugs: readonly [name: string, file: string, from: string, to: string][] =
  [
    [
      "takes a counter from the server's cache",
      "source_side",
      "information_schema_stats_expiry = 0",
      "information_schema_stats_expiry = 86400",
    ],
    [
      "misses an open transaction with few changes",
      "source_side",
      "trx_rows_modified > 0",
      "trx_rows_modified > 9",
    ],
    [
      "misses a TRUNCATE after the switch",
      "written_tables",
      "count(`a statement ${words.verb}`);",
      "",
    ],
    [
      "lets a frozen MariaDB delete rows",
      "freeze",
      '["INSERT", "UPDATE", "DELETE"]',
      '["INSERT", "UPDATE"]',
    ],
  ];

export const mysqlCutoverMutants: readonly Mutant[] = bugs.map((
  [name, file, from, to],
) => ({
  name: `cutover from MySQL ${name}`,
  job: "connectors/cutover/mysql",
  filter: name.includes("MariaDB") ? "mariadb" : "mysql",
  edits: [{ file: `lib/cutover/mysql/${file}.ts`, from, to }],
}));
