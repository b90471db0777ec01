/** Lets a table wait at the first value that a type of its owner's choice would change. */
import type { SourceColumn } from "../../../../data/table_change.ts";
import { CheckedReader } from "../../../../mirror/changes/checked_reader.ts";
import type { ChangeCursor } from "../../../../mirror/cursor.ts";
import { mirrorStop } from "../../../../mirror/stops.ts";
import { isNumeric } from "../../../../table/data_type.ts";
import { typeNamed } from "../../../../table/postgres_types.ts";
import { identifier } from "../../../sql/clauses.ts";
import { conversionOf, needsUnit } from "./conversions.ts";
import type { Place } from "./place.ts";
import { literal, shortName } from "./sql_names.ts";
import { isChosen } from "./table_plan.ts";
import type { TablePair } from "./table_statements.ts";
import type { PostgresTarget } from "./target.ts";
import { columnOf, type TargetColumn } from "./target_table.ts";
import { usableTable } from "./usable_names.ts";

/** `fields` are the columns that a function fills. */
export function convertingReader(
  target: PostgresTarget,
  place: Place,
  changes: ChangeCursor,
  fields: readonly SourceColumn[],
): Pick<TablePair, "reader" | "conversions"> {
  const { batch, table: given } = changes;
  const { columns, key } = usableTable(given);
  const conversionAt = ({ table, next, state }: Place, n: number) => {
    const source = columns[n]!, [name] = source;
    const own = table && columnOf(table, name),
      column = next ? columnOf(next, name) : own;
    // The next table has the types that stay, but not their comments.
    return column && isChosen(column.type, source, state)
      ? conversionOf(
        source,
        { ...column, comment: own?.comment ?? null },
        key.includes(name),
      )
      : undefined;
  };
  const conversions = columns.map((_, n) => conversionAt(place, n));
  const reader = new CheckedReader(
    batch,
    { ...given, columns: [...given.columns, ...fields] },
    conversions.map((it) => it?.takes),
    (record, n, text) => {
      const [name, type] = columns[n]!, column = columnOf(place.table!, name)!;
      const wait = changes.moveTo(record).misfit(
        {
          column: name,
          type: column.type,
          text,
          wayOut: wayOut(place.table!.sqlName, column, type, text),
        },
        target.session.stage.pipelineId,
      );
      if (target.stopsAtMisfit) return mirrorStop(wait.message);
      target.refusals.set(place.claim!.id, {
        wait,
        holds: (_, now) =>
          conversionAt({ ...now, next: undefined }, n)?.takes(text) === false,
      });
      return wait;
    },
  );
  return { reader, conversions };
}

/** A copy follows, so the statement need not keep the meaning of the old values. */
function wayOut(
  table: string,
  column: TargetColumn,
  type: string,
  text: string,
): string {
  const name = identifier(column.name), run = "run at the target:";
  if (needsUnit(type, column)) {
    return `If the source counts microseconds, and not milliseconds or seconds, ${run} ` +
      `comment on column ${table}.${name} is 'conveyor: microseconds'`;
  }
  const { labels, plainType } = column;
  if (
    labels.length > 0 && shortName(text) === text
  ) {
    return `Or ${run} alter type ${plainType} add value ${literal(text)}`;
  }
  const isNumber = (sql: string) => isNumeric(typeNamed(sql.replace("[]", "")));
  const old = isNumber(type) && isNumber(plainType)
    ? ""
    : isNumber(type) && plainType === "boolean"
    ? `${name}::int`
    : isNumber(type) && plainType === "interval"
    ? `extract(epoch from ${name})`
    : `${name}::text::${type}`;
  // The server would not convert the default of another kind of type.
  const isKin = !old || typeNamed(type).kind === typeNamed(plainType).kind;
  return `Or ${run} alter table ${table} ${
    isKin ? "" : `alter ${name} drop default, `
  }alter ${name} type ${type}${old && ` using ${old}`}`;
}
