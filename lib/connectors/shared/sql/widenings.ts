/** Finds the columns that do not hold the values of a batch, among those whose type the sink may change. */
import type { DataType } from "../column_types/data_type.ts";
import { losesSpelling } from "../column_types/widening.ts";
import type { ColumnValues } from "./column_types.ts";
import { textRefusal } from "./row_refusals.ts";
import type { Rows } from "./rows.ts";
import type { Column } from "./table.ts";
import { type TableChange, textType, type Widening } from "./table_change.ts";

export type ValuesOf = (rows: Rows, column: Column) => ColumnValues;

/** Undefined if all values fit. The columns in `stayText` are left out. */
export function wideningFor(
  rows: Rows,
  stayText: ReadonlySet<string>,
  valuesOf: ValuesOf,
): TableChange | undefined {
  const { columns, versionColumn, mixesValues } = rows.table;
  const typed: Widening[] = [], plain: Widening[] = [];
  for (const column of columns) {
    const { name, chosen: from, madeFor } = column;
    const isFinal = from?.type.kind === "string" && !mixesValues;
    if (from && !isFinal && !stayText.has(name)) {
      const values = valuesOf(rows, column);
      const to = from.type.kind === "null"
        ? values.firstType()
        : values.widerType(from.type);
      if (to.type === from.type || to.type.kind === "null") continue;
      typed.push({ name, from, ...to });
    } else if (madeFor && column !== versionColumn) {
      // A version is left out. As text, "10" would be lower than "9", and updates would be lost.
      const { kind } = valuesOf(rows, column).jsonType();
      if (kind === "null" || kind === madeFor) continue;
      plain.push({ name, from: { type: { kind: madeFor } }, type: textType });
    }
  }
  const isTyped = typed.length > 0, widened = isTyped ? typed : plain;
  return widened.length > 0 ? { isTyped, added: [], widened } : undefined;
}

/**
 * The first record after `from` that turns a column into text. The records before it are stored in the old
 * type, so the borders of batches do not decide which values the database rewrites.
 */
export function textBorder(
  rows: Rows,
  from: number,
  valuesOf: ValuesOf,
): number | undefined {
  const borders = rows.table.columns.flatMap((column) => {
    const type = column.chosen?.type;
    if (!type || /^(null|string|json)$/.test(type.kind)) return [];
    const [first = from] = valuesOf(rows, column).textMakers(type);
    return first > from ? [first] : [];
  });
  return borders.length > 0 ? Math.min(...borders) : undefined;
}

/** Refuses the records that would turn a column into text, if `isKept` says that it keeps its type. */
export function refuseTexts(
  rows: Rows,
  isKept: (name: string, type: DataType) => boolean,
  valuesOf: ValuesOf,
): void {
  for (const column of rows.table.columns) {
    const type = column.chosen?.type;
    if (!type || type.kind === "list" || !isKept(column.name, type)) continue;
    const found = valuesOf(rows, column).textMakers(type);
    if (found.length > 0) rows.refuse(found, textRefusal(column));
  }
}

/** Refuses the texts that would respell the stored values. A mixed column converts nothing. */
export function refuseRespelling(
  rows: Rows,
  keepTypes: boolean | undefined,
  valuesOf: ValuesOf,
): void {
  if (keepTypes === false || rows.table.mixesValues) return;
  refuseTexts(rows, (_, type) => losesSpelling(type), valuesOf);
}

/** `fixed` has the refusal for each column that the database cannot widen. */
export function refuseMisfits(
  rows: Rows,
  fixed: ReadonlyMap<string, Error>,
  valuesOf: ValuesOf,
): void {
  for (const column of rows.table.columns) {
    const refusal = fixed.get(column.name);
    if (!refusal || !column.chosen) continue;
    rows.refuse(valuesOf(rows, column).misfits(column.chosen.type), refusal);
  }
}
