/** Makes the statements that write rows. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { textIn } from "../../shared/column_types/number_text.ts";
import type { Cells } from "../../shared/sql/cells.ts";
import { keptColumns } from "../../shared/sql/clauses.ts";
import { moveStatements, movingColumns } from "../../shared/sql/row_moves.ts";
import type { Rows } from "../../shared/sql/rows.ts";
import type { Column, Table } from "../../shared/sql/table.ts";
import { quoted } from "../connection.ts";
import { mysqlStatementChars } from "../limits.ts";
import type { MySqlColumn } from "./table.ts";

/** A record with a value that its column cannot take goes into the refusals of `rows`. */
export function* statementsOf(
  rows: Rows<MySqlColumn>,
  indexes: readonly number[],
  packetBytes: number,
): Generator<string> {
  const { cells, table } = rows, { name } = table;
  for (const run of cells.runs(indexes, false)) {
    const given = cells.given(table.columns, run),
      kept = keptColumns(given, table);
    const head = `insert into ${name} (${
      [...given, ...kept].map((each) => quoted(each.name))
    })`;
    const tail = conflictClause(given, table);
    let tuples = "";
    for (const i of run) {
      const values = valuesOf(
        rows,
        given,
        i,
        packetBytes - 2 * (head.length + tail.length),
      );
      if (!values) continue;
      if (cells.moves(i)) {
        const oldKey = valuesOf(
          rows,
          table.keyColumns,
          i,
          Infinity,
          cells.oldKeys,
        )!;
        const fresh = movingColumns(table).map((it) =>
          values[given.indexOf(it)]!
        );
        yield* moveStatements(table, [...oldKey, ...fresh], quoted);
      }
      const isKey = (row: string) =>
        table.keyColumns.map((each) =>
          `${row}.${quoted(each.name)} = ${values[given.indexOf(each)]}`
        ).join(" and ");
      if (cells.deletes?.has(i)) {
        yield `delete from ${name} where ${isKey(name)}`;
      } else if (kept.length > 0) {
        yield `${head} select ${values}, ${
          kept.map((each) => quoted("old", each.name))
        }
          from (select 1) as one left join ${name} as old on ${
            isKey("old")
          } ${tail}`;
      } else {
        const tuple = `(${values})`;
        if (tuples && tuples.length + tuple.length > mysqlStatementChars) {
          yield `${head} values ${tuples} ${tail}`;
          tuples = "";
        }
        tuples += tuples ? `,${tuple}` : tuple;
      }
    }
    if (tuples) yield `${head} values ${tuples} ${tail}`;
  }
}

/**
 * ON DUPLICATE KEY also finds a row by any other unique key. Then `exp` overflows, and the statement fails.
 * Assignments see the earlier ones, so the version comes last.
 */
export function conflictClause(
  given: readonly Column[],
  { name, key, onConflict, versionColumn }: Table,
): string {
  if (onConflict === "error") return "";
  const old = (column: string) => `${name}.${quoted(column)}`;
  const fresh = (column: string) => `values(${old(column)})`;
  const first = old(key[0] ?? given[0]!.name), version = versionColumn?.name;
  const isSame =
    key.map((each) => `${old(each)} = ${fresh(each)}`).join(" and ") || "true";
  const changed = onConflict === "nothing" ? [] : given.map((each) => each.name)
    .filter((each) => !key.includes(each))
    .sort((a, b) => Number(a === version) - Number(b === version));
  return `on duplicate key update ${[
    `${first} = if(exp(if(${isSame}, 0, 1000)), ${first}, null)`,
    ...changed.map((each) =>
      `${old(each)} = ${
        version
          ? `if(${old(version)} > ${fresh(version)} or ${
            old(version)
          } is not null and ${fresh(version)} is null, ${old(each)}, ${
            fresh(each)
          })`
          : fresh(each)
      }`
    ),
  ]}`;
}

function valuesOf(
  rows: Rows,
  given: readonly Column<MySqlColumn>[],
  i: number,
  bytesMax: number,
  cells: Cells = rows.cells,
): string[] | undefined {
  const { refusals, table } = rows;
  try {
    let size = 0;
    const values = given.map((column) => {
      const cell = cells.cell(column, i),
        start = cells.ranges[cell]!,
        end = cells.ranges[cell + 1]!;
      const json = end === 0 ? "null" : textIn(
        (end < 0 ? cells.made : cells.batch).bytes,
        start,
        Math.abs(end),
      );
      const value = start === 0 ? json : column.literal(json);
      // The server could store the current time in place of this NULL.
      if (
        start === 0 && table.isFollowed && column.isNotNull &&
        column.type.startsWith("timestamp")
      ) {
        throw new ConveyorError(
          Code.InvalidArgument,
          `Column ${quoted(column.name)} cannot be null`,
        );
      }
      size += Math.abs(end) - start + value.length - json.length + 5;
      return value;
    });
    if (size <= bytesMax) return values;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The row needs ${size} bytes, which is more than the server's max_allowed_packet allows`,
    );
  } catch (error) {
    if (!(error instanceof ConveyorError)) throw error;
    refusals.set(i, rows.passable(i, error));
  }
}
