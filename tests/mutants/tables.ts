/** Bugs that let a table silently lose, change or repeat values. */
import type { Mutant } from "./mutant.ts";

const loads = "integration/sql/table_loads";
const rows = "integration/sql/lost_rows";
const changes = "integration/sql/source_changes";
const values = "integration/postgres/values";
const stored = "stored/0e33c0539_tables";
const clickHouse = "integration/clickhouse/clickhouse";

function mutant(
  name: string,
  job: string,
  file: string,
  from: string,
  to: string,
): Mutant {
  return {
    name: `tables: ${name}`,
    job,
    edits: [{ file: `lib/${file}`, from, to }],
  };
}

export const tableMutants: readonly Mutant[] = [
  mutant(
    "a field without a column is dropped",
    loads,
    "connectors/shared/sql/table.ts",
    '(create ? "add" : "dead_letter")',
    '(create ? "add" : "ignore")',
  ),
  mutant(
    "a stored warn refuses records",
    stored,
    "connectors/shared/sql/table.ts",
    'return create ? "add" : "ignore"',
    'return "dead_letter"',
  ),
  mutant(
    "the server guesses the unit of an interval",
    values,
    "connectors/shared/sql/times.ts",
    "!bareNumber.test(text) ||",
    "true ||",
  ),
  mutant(
    "the server guesses the month",
    values,
    "connectors/shared/sql/times.ts",
    "if (hasTwoReadings(value))",
    "if (false)",
  ),
  mutant(
    "the server drops an offset",
    values,
    "connectors/shared/sql/times.ts",
    "if (utc !== undefined) return utc",
    "if (utc !== undefined) return value",
  ),
  mutant(
    "totals need no id",
    loads,
    "connectors/shared/sql/aggregate/options.ts",
    "if (faults.isStored) return",
    "if (true) return",
  ),
  mutant(
    "stored totals count an overwritten file again",
    stored,
    "connectors/file/second_reads.ts",
    "if (!mustKeepKeys)",
    "if (true)",
  ),
  mutant(
    "a second run repeats its rows",
    loads,
    "router/once/earlier_data.ts",
    "all.some(repeats)",
    "false",
  ),
  mutant(
    "a run skips its check while the server is away",
    loads,
    "router/once/target_question.ts",
    "!hasCode(error, ...awayCodes)",
    "true",
  ),
  mutant(
    "a dropped table gets only the new rows",
    loads,
    "router/once/earlier_data.ts",
    "hasData === false",
    "false",
  ),
  mutant(
    "a sequence stays behind the ids of records",
    values,
    "connectors/postgres/sink/sequences.ts",
    "parts.flatMap(movesOfPart)",
    "[]",
  ),
  mutant(
    "a sequence stays behind the ids of blocks",
    loads,
    "connectors/postgres/sink/copied_lines.ts",
    "movesForLines(columns, part)",
    "[]",
  ),
  mutant(
    "a sequence stays behind after a replace",
    loads,
    "connectors/postgres/replace/drafts.ts",
    "moveSequences(sql, moves)",
    "moveSequences(sql, [])",
  ),
  mutant(
    "a row draws the id of another row",
    values,
    "connectors/postgres/sink/transaction.ts",
    "parts.some(drawsIds)",
    "false",
  ),
  mutant(
    "a null of JSON becomes NULL",
    loads,
    "connectors/shared/sql/rows.ts",
    "cells.setJsonNull(column, i)",
    "cells.setNull(column, i)",
  ),
  mutant(
    "the document of a cell becomes a string",
    loads,
    "connectors/shared/sql/table_keeper.ts",
    "rows.warnings.keys().some(isJsonColumn)",
    "false",
  ),
  mutant(
    "a name in capitals makes a second table",
    loads,
    "cli/commands/copy/existing_target.ts",
    "withTable(plan, folded)",
    "copy",
  ),
  mutant(
    "ClickHouse stores 0 for null",
    clickHouse,
    "connectors/clickhouse/fits.ts",
    "if (type === undefined) return;",
    "return;",
  ),
  mutant(
    "an updated key leaves its old row",
    changes,
    "connectors/shared/sql/rows.ts",
    "noteOldKey(cells, table, i);",
    "{}",
  ),
  mutant(
    "a later record passes a refused key",
    changes,
    "connectors/shared/sql/rows.ts",
    "if (block) throw block;",
    "",
  ),
  mutant(
    "a new column makes dead letters",
    changes,
    "connectors/shared/sink/unknown_fields.ts",
    "if (lacks.length === 0)",
    "if (true)",
  ),
  mutant(
    "a notice is a dead letter",
    changes,
    "connectors/shared/sql/rows.ts",
    "if (!isNotice(batch, i)) ",
    "",
  ),
  mutant(
    "a null needs a column",
    changes,
    "connectors/shared/sink/unknown_fields.ts",
    "first === char.n ||",
    "",
  ),
  mutant(
    "a function hides an updated key",
    rows,
    "core/flow/calls/kept_removals.ts",
    "? [oldKeyEntry, newKeyEntry]",
    "? []",
  ),
  mutant(
    "a new source leaves out a table",
    rows,
    "connectors/postgres/changes/check.ts",
    "!slot && !options.existing_rows",
    "false",
  ),
  mutant(
    "a copy drops the values for a computed column",
    rows,
    "connectors/shared/sql/table.ts",
    "maySkip && !options.generated",
    "maySkip",
  ),
  mutant(
    "a query adds a row for each change",
    rows,
    "connectors/shared/sql/query/options.ts",
    "{ sendsUpdates: true }",
    "{}",
  ),
  mutant(
    "earlier rows lack the new column of a query",
    rows,
    "pipelines/plan/mirror_paths.ts",
    "{ updateRows: true }",
    "{}",
  ),
  mutant(
    "a filter keeps a deleted row in a mirror",
    rows,
    "core/flow/calls/dropped_changes.ts",
    '"key", filled: "delete"',
    '"key"',
  ),
  mutant(
    "a router gives a dropped table only the new rows",
    rows,
    "connectors/shared/sql/table_keeper.ts",
    "if (lack) throw",
    "if (false) throw",
  ),
  mutant(
    "a killed run hides that its table had rows",
    rows,
    "router/once/earlier_data.ts",
    "!host.written?.has(",
    "Boolean(",
  ),
  mutant(
    "ClickHouse drops a field of a tuple",
    clickHouse,
    "connectors/clickhouse/tuples.ts",
    "if (!isClosed || isNull) continue;",
    "continue;",
  ),
];
