/**
 * Decides whether a table takes the rows of a block as they are: their records would change no column, get no
 * warning, and store the same values. The types usually show that. Otherwise the cells of that column are read.
 *
 *   in the block                   in the table     result
 *   id: long                       bigint           taken unread
 *   price: number with 3 places    numeric(9,2)     taken with 1.500, but not with 1.505, which is rounded
 *   doc: json                      jsonb            taken with {"a":1}, but not with null, which becomes NULL
 *   note: string                   no column        not taken
 */
import { type Block, BlockCells } from "../../../core/records/blocks/block.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import {
  type CellForm,
  writeCellJson,
} from "../../../core/records/cell_json.ts";
import { type TypedColumn, typedColumns } from "../column_types/block_types.ts";
import type { DataType } from "../column_types/data_type.ts";
import { fits } from "../column_types/fitting.ts";
import { holds } from "../column_types/widening.ts";
import { char } from "./cells.ts";
import { unavailable } from "./flat_fields.ts";
import { payloadOf } from "./members.ts";
import {
  type Column,
  isJsonColumn,
  type StoredColumn,
  type Table,
} from "./table.ts";
import { isPlainTime } from "./times.ts";

/** The column for each column of the block. `typeOf` gives the type whose values a column stores unchanged. */
export function columnsFor<C extends StoredColumn>(
  block: Block,
  table: Table<C>,
  typeOf: (column: C) => DataType,
): readonly Column<C>[] | undefined {
  const { shape } = block, fields = typedColumns(shape);
  if (!table.matchesByName || shape.around) return undefined;
  const payload = payloadOf(table);
  const columns = [
    ...new Set(fields.flatMap(({ name }) => {
      const member = payload.named(name) ??
        payload.stray(name, table.aliasesOf?.(name));
      return (member.twin ?? member).columns as Column<C>[];
    })),
  ];
  const needed: Column[] = table.onConflict === "update"
    ? [...table.keyColumns, table.versionColumn ?? []].flat()
    : [];
  if (
    columns.length < fields.length ||
    needed.some((it) => !columns.includes(it as Column<C>))
  ) return undefined;
  const tests = columns.map((column, n): CellTest => ({
    column,
    form: fields[n]!.form,
    takesNull: !column.isIdentity && !needed.includes(column),
    takesAll: takesAll(column, typeOf(column), fields[n]!, table),
  }));
  tests.length = tests.findLastIndex((it) => !it.takesAll || !it.takesNull) + 1;
  return tests.length === 0 || passes(block, tests) ? columns : undefined;
}

interface CellTest {
  readonly column: Column;
  readonly form: CellForm;
  readonly takesNull: boolean;
  readonly takesAll: boolean;
}

/** True if the types show that each value but NULL is plain. */
function takesAll(
  { chosen, madeFor }: Column,
  declared: DataType,
  { form, type }: TypedColumn,
  { onConflict }: Table,
): boolean {
  const own = chosen?.type ?? declared;
  if (form === "json" || madeFor) return false;
  if (own.kind === "string") return onConflict !== "update";
  if (type.kind === "number") {
    if (own.kind === "long") return type.isInteger;
    if (own.kind === "double") return type.isDouble;
    type = { kind: "decimal", digits: type.digits, scale: type.scale };
  } else if (chosen && (type.kind === "decimal" || isClock(type))) {
    // A database also has NaN and 24:00:00 in such a type, and these widen a column.
    return false;
  }
  return !/^(null|json|list|other)$/.test(own.kind) && type.kind !== "null" &&
    holds(own, type);
}

function isClock(type: DataType): boolean {
  return type.kind === "zonedClock" || "form" in type && type.form === "clock";
}

function passes(block: Block, tests: readonly CellTest[]): boolean {
  const cells = new BlockCells(block), json = new ByteWriter();
  for (let row = 0; row < block.count; row++) {
    cells.moveTo(row);
    for (let n = 0; n < tests.length; n++) {
      const test = tests[n]!;
      if (!cells.next()) {
        if (!test.takesNull) return false;
      } else if (!test.takesAll) {
        const { view, start, end } = cells;
        if (test.form === "json" && !isDocument(view, start, end)) return false;
        json.length = 0;
        writeCellJson(json, test.form, view, start, end);
        if (!isPlain(test, json)) return false;
      }
    }
  }
  return true;
}

/** True for an object or an array that its record has byte for byte. */
function isDocument(view: DataView, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (view.getUint8(at) < 32) return false;
  return (view.getUint8(start) | 32) === char.object &&
    view.getUint8(end - 1) > 32;
}

/** True if `Rows` and `TableKeeper` would leave this JSON value and its column alone. */
function isPlain(
  { column, form }: CellTest,
  json: ByteWriter,
): boolean {
  const { bytes, length } = json, first = bytes[0]!;
  const { chosen, madeFor, precision } = column;
  const isText = chosen?.type.kind === "string";
  if (first === char.quote) {
    if (madeFor || isJsonColumn(column)) return false;
    if (length === 2) return chosen ? isText : !column.emptyIsNull;
    if (length === unavailable.length && bytes[1] === unavailable[1]) {
      return false;
    }
  } else if (madeFor) {
    return form === (madeFor === "boolean" ? "boolean" : "number");
  }
  return (!column.isTime || isPlainTime(column, bytes, 0, length)) &&
    (!column.isBytes || bytes[1] === char.backslash && bytes[3] === 0x78) &&
    (length <= precision.exactBytes || !precision.rounds(bytes, 0, length)) &&
    (!chosen || isText || fits(chosen.type, bytes, 0, length, false));
}
