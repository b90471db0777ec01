/** Lets a table wait at the first value that a type of its owner's choice would change. A cutover's type gives way. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { SourceColumn } from "../../../core/records/table_change.ts";
import {
  type Cells,
  type Operation,
  RowReader,
} from "../../shared/mirror/changes/rows.ts";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import { mirrorStop, tableLabel } from "../../shared/mirror/stops.ts";
import { columnHolds } from "../../shared/column_types/column_changes.ts";
import { isNumeric } from "../../shared/column_types/data_type.ts";
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { widenColumn } from "./columns.ts";
import {
  type Conversion,
  conversionOf,
  needsDecoding,
  needsUnit,
} from "./conversions.ts";
import { isOfCutover } from "./cutover_rules.ts";
import { fittedType } from "./fitting.ts";
import type { Destination } from "./destination.ts";
import { isSkipped } from "./skipped_times.ts";
import { literal, shortName } from "./sql_names.ts";
import type { TablePair } from "./table_statements.ts";
import type { PostgresTarget } from "./target.ts";
import {
  columnOf,
  type TargetColumn,
  type TargetTable,
} from "./target_table.ts";
import { usableName } from "./usable_names.ts";

/** A reader has met a value that its column would change. */
export class Misfit extends ConveyorError {
  /** `makeWay` changes the target so that the record can be read again, or throws. */
  constructor(message: string, readonly makeWay: () => Promise<void>) {
    super(Code.FailedPrecondition, message);
  }
}

/** `fields` are the columns that a function fills. */
export function convertingReader(
  target: PostgresTarget,
  { table, next, claim }: Destination,
  changes: ChangeCursor,
  fields: readonly SourceColumn[],
): Pick<TablePair, "reader" | "conversions"> {
  const { options } = target, { columns, key } = changes.table;
  const names = columns.map(([name]) => usableName(name, options));
  const conversionAt = (n: number, table?: TargetTable, next = table) => {
    const name = names[n]!, column = next && columnOf(next, name);
    // The next table has the types that stay, but not their comments.
    const comment = table && columnOf(table, name)?.comment || null;
    return column &&
      conversionOf(
        columns[n]!,
        { ...column, comment },
        key.includes(columns[n]![0]),
        options,
      );
  };
  const refuse: Refuse = (record, n, text) => {
    const name = names[n]!,
      [, type] = columns[n]!,
      column = columnOf(table!, name)!;
    const wait = changes.moveTo(record).misfit(
      {
        column: name,
        type: column.type,
        text,
        wayOut: wayOut(table!.sqlName, column, type, text, conversions[n]!),
      },
      target.session.stage.pipelineId,
    );
    return new Misfit(wait.message, async () => {
      if (await isOfCutover(target.sql, table!.id, "type", name)) {
        return await giveBack(
          target,
          changes,
          column,
          fittedType(type, options),
        );
      }
      if (target.stopsAtMisfit) throw mirrorStop(wait.message);
      target.refusals.set(claim!.id, {
        wait,
        holds: (_, now) => conversionAt(n, now.table)?.takes(text) === false,
      });
      throw wait;
    });
  };
  const conversions = columns.map((_, n) => conversionAt(n, table, next));
  const reader = new CheckedReader(changes, fields, conversions, refuse);
  return { reader, conversions };
}

/** Gives a column the mirror's own `type` again. The next `cutover` chooses one for the source's new definition. */
async function giveBack(
  target: PostgresTarget,
  changes: ChangeCursor,
  { name, type: found }: TargetColumn,
  type: string,
): Promise<void> {
  const destination = await target.placeOf(changes.table);
  const isWidened = !destination.next && columnHolds(type, found) &&
    await target.session.takeTime(
      `migrating table ${tableLabel(changes.table)}`,
      target.alter(destination, "", (it) => widenColumn(it, name, type)),
    );
  if (isWidened) return target.forgetTables();
  const reason = `column ${identifier(name)} needs the type ${type} again`;
  await target.skipUntilCopy(changes, reason, name);
}

/** Makes the error for the value of column `n` in this record. */
type Refuse = (record: number, n: number, text: string) => Error;

class CheckedReader extends RowReader {
  readonly #checked: readonly number[];

  constructor(
    { batch, table }: ChangeCursor,
    fields: readonly SourceColumn[],
    readonly conversions: TablePair["conversions"],
    readonly refuse: Refuse,
  ) {
    const columns = [...table.columns, ...fields];
    super(batch, { ...table, columns }, table.columns.length);
    this.#checked = conversions.flatMap((it, n) => it ? n : []);
  }

  override read(i: number): Operation {
    const op = super.read(i);
    if (this.#checked.length === 0 || op === "truncate") return op;
    // A rounded key would delete another row.
    if (op === "delete" || this.hasNewKey) {
      this.#check(i, this.before, this.key);
    }
    if (op !== "delete") this.#check(i, this.after, this.#checked);
    return op;
  }

  #check(i: number, cells: Cells, columns: readonly number[]): void {
    for (const n of columns) {
      const text = this.textAt(cells, n);
      if (
        typeof text === "string" && this.conversions[n]?.takes(text) === false
      ) {
        throw this.refuse(i, n, text);
      }
    }
  }
}

/** A copy follows, so the statement need not keep the meaning of the old values. */
function wayOut(
  table: string,
  column: TargetColumn,
  type: string,
  text: string,
  { zone, cast }: Conversion,
): string {
  const name = identifier(column.name), run = "run at the target:";
  if (needsUnit(type, column)) {
    return `If the source counts microseconds, and not milliseconds or seconds, ${run} ` +
      `comment on column ${table}.${name} is 'conveyor: microseconds'`;
  }
  const { labels, plainType } = column;
  if (!cast && needsDecoding(type, column)) {
    return 'If the bytes are texts in UTF-8, give the mirror "bytes_as_text: true"';
  }
  if (labels.length > 0 && shortName(text) === text) {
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
  const cause = zone && isSkipped(text, zone)
    ? `The clocks of ${zone} skip that time. `
    : "";
  return `${cause}Or ${run} alter table ${table} ${
    isKin ? "" : `alter ${name} drop default, `
  }alter ${name} type ${type}${old && ` using ${old}`}`;
}
