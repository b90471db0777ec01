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

const sourceMutants: readonly Mutant[] = bugs.map((
  [name, file, from, to],
) => ({
  name: `cutover from MySQL ${name}`,
  job: "integration/cutover/mysql",
  filter: name.includes("MariaDB") ? "mariadb" : "mysql",
  edits: [{ file: `lib/connectors/mysql/cutover/${file}.ts`, from, to }],
}));

export const mysqlCutoverMutants: readonly Mutant[] = [...sourceMutants, {
  name: "cutover from MySQL misses a sequence that a default names as a text",
  job: "integration/cutover/counters",
  edits: [{
    file: "lib/connectors/postgres/counters.ts",
    from: "nextval[(]{2,}",
    to: "nextval[(]{3,}",
  }],
}, {
  name: "cutover from MySQL gives a view to an owner that sees other rows",
  job: "integration/cutover/handover",
  edits: [{
    file: "lib/connectors/postgres/cutover/fitness/rights.ts",
    from: "readable.has(it)",
    to: "readable.add(it)",
  }],
}, {
  name: "cutover from MySQL leaves the application's table empty beside a twin",
  job: "integration/cutover/fitness",
  filter: "own names",
  edits: [{
    file: "lib/connectors/postgres/cutover/fitness/names.ts",
    from: "scene.source ? [] : twinsOf(scene)",
    to: "twinsOf(scene).slice(0, 0)",
  }],
}, {
  name: "a mirror writes UTC into a column without a zone",
  job: "integration/cutover/mysql_types",
  filter: "mariadb",
  edits: [{
    file: "lib/connectors/postgres/mirror/conversions.ts",
    from: 'isInstant && form === "local"',
    to: 'isInstant && form === "date"',
  }],
}, {
  name: "a mirror skips the rows with old times of MariaDB in silence",
  job: "integration/cutover/mysql_types",
  filter: "mariadb",
  edits: [{
    file: "lib/connectors/mysql/backfill/unlogged_rows.ts",
    from: "withSeen(state, id, { isLeftOut: true })",
    to: "state",
  }],
}];
