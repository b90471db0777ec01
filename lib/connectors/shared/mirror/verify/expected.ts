// Pure: no I/O, no clock, no randomness.
/** The rows that a mirror must have and must not have, as its inspector gets them. */
import type { Difference } from "../../contract/inspection.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import type { SourceTable } from "../../../../core/records/table_change.ts";
import { ChangeReader } from "../changes/change_reader.ts";
import { type Cells, RowReader, sqlNull, withFields } from "../changes/rows.ts";

/** The cells of record `i` start at entry `i * width`. A delete has only those of its key. */
export class ExpectedRows {
  /** Also has a column of text for each field that a function has added. */
  readonly table: SourceTable;
  readonly reader: RowReader;
  readonly cells: Cells;
  readonly width: number;
  readonly isAbsent: boolean[] = [];

  /** The batch has at least one record, and all have the same table. */
  constructor(batch: BatchView) {
    const changes = new ChangeReader(batch);
    changes.read(0);
    let { table } = changes;
    let reader = new RowReader(batch, table);
    let cells = new Int32Array(2 * batch.count * table.columns.length);
    for (let i = 0; i < batch.count; i++) {
      const isAbsent = this.isAbsent[i] = reader.read(i) === "delete";
      cells.set(
        isAbsent ? reader.before : reader.after,
        2 * i * table.columns.length,
      );
      if (reader.unknownField === undefined) continue;
      // All rows are read again, with one more column.
      table = withFields(table, [reader.unknownField]);
      reader = new RowReader(batch, table, reader.firstField);
      cells = new Int32Array(2 * batch.count * table.columns.length);
      i = -1;
    }
    this.table = table;
    this.reader = reader;
    this.cells = cells;
    this.width = 2 * table.columns.length;
  }

  /** Makes each value of column `n` NULL that the target cannot have. Returns the indexes of their records. */
  withhold(n: number, takes: (text: string) => boolean): number[] {
    return [...this.isAbsent.keys()].filter((i) => {
      const text = this.reader.textAt(this.cells, n, i * this.width);
      if (typeof text !== "string" || takes(text)) return false;
      this.cells[i * this.width + 2 * n] = sqlNull;
      return true;
    });
  }

  /** Compares record `index` with the target's row, whose `columns` have other values. */
  differences(
    index: number,
    found?: Pick<Difference, "version" | "columns">,
  ): Difference[] {
    if (this.isAbsent[index]) {
      return found ? [{ ...found, index, kind: "extra", columns: [] }] : [];
    }
    if (!found) return [{ index, kind: "missing", columns: [], version: "" }];
    return found.columns.length > 0
      ? [{ ...found, index, kind: "different" }]
      : [];
  }
}
