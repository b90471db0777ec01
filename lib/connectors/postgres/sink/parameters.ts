/** Copies the values of each column of a statement into one parameter. */
import {
  type ByteWriter,
  copyRange,
} from "../../../core/records/byte_writer.ts";
import { fieldJson } from "../../../core/records/field.ts";
import { JsonFlag } from "../../../core/records/json/json_scan.ts";
import { type Cells, char, hasEscape } from "../../shared/sql/cells.ts";
import { movingColumns } from "../../shared/sql/row_moves.ts";
import { nullMark, type Parameter, separator } from "./inserts.ts";
import type { Column, Rows } from "./table.ts";

const marks = new RegExp(`[${String.fromCharCode(0, separator, nullMark)}]`);

/** The parameters of each statement for these records, in order. Their bytes are in `out`. */
export function parametersOf(
  { cells, table }: Rows,
  indexes: readonly number[],
  out: ByteWriter,
  oneRowEach: boolean,
): Parameter[][] {
  // A trigger or a rule would see all moves before the first of their updates.
  const joinsMoves = table.keyColumns.every((it) =>
    it.takesCopy && !it.showsOrder
  );
  const runs = oneRowEach
    ? indexes.map((i) => [i])
    : cells.runs(indexes, true, joinsMoves);
  const of = (
    source: Cells,
    columns: readonly Column[],
    run: readonly number[],
  ) =>
    columns.map((column) =>
      parameterOf(source, column, run, column.input, out) ??
        parameterOf(source, column, run, "member", out)!
    );
  return runs.flatMap((run) => {
    const insert = of(cells, cells.given(table.columns, run), run);
    if (!cells.moves(run[0]!)) return [insert];
    const moved = run.filter((i) => cells.moves(i));
    const oldKey = of(cells.oldKeys!, table.keyColumns, moved).map((each) => ({
      ...each,
      isOldKey: true,
    }));
    return [[...oldKey, ...of(cells, movingColumns(table), moved)], insert];
  });
}

/** Undefined if the values cannot be sent as text. JSON escapes the marks, so it always fits. */
function parameterOf(
  source: Cells,
  column: Column,
  run: readonly number[],
  input: Column["input"],
  out: ByteWriter,
): Parameter | undefined {
  const from = out.length;
  const { batch, made, flags } = source;
  const cells = source.ranges, firstCell = source.cell(column, 0);
  const isText = input === "text";
  for (let k = 0; k < run.length; k++) {
    const i = run[k]!;
    const signedEnd = cells[firstCell + 2 * i + 1]!;
    const view = signedEnd < 0 ? made.view : batch.view;
    const start = cells[firstCell + 2 * i]!, end = Math.abs(signedEnd) | 0;
    const first = end === 0 ? char.n : view.getUint8(start);
    const quotes = isText && first === char.quote ? 1 : 0;
    if (
      quotes && flags[i]! & JsonFlag.Escapes &&
      hasEscape(view, start, end)
    ) {
      const json = signedEnd < 0 ? made : batch;
      const text = fieldJson(json, start, end) as string;
      if (marks.test(text) || !text.isWellFormed()) return undefined;
      out.text(text).byte(separator);
    } else if (start === 0) out.byte(nullMark).byte(separator);
    else {
      out.reserve(end - start + 1);
      const at = copyRange(
        out.view,
        out.length,
        view,
        start + quotes,
        end - quotes,
      );
      out.view.setUint8(at, separator);
      out.length = at + 1;
    }
  }
  return {
    column,
    input,
    count: run.length,
    isDelete: source.deletes?.has(run[0]!) ?? false,
    // The last value needs no separator.
    bytes: out.bytes.subarray(from, out.length - 1),
  };
}
