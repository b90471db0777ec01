/** Inserts the rows of blocks. A cell gets the value that `inserts.ts` gives the JSON of its record. */
import type { SQLInputValue } from "node:sqlite";
import { textIn } from "../../../proto/text_cache.ts";
import { type Block, BlockCells } from "../../core/records/blocks/block.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import { type CellForm, writeCellJson } from "../../core/records/cell_json.ts";
import { hexBytes } from "../shared/formats/typed_values.ts";
import type { DataType } from "../shared/column_types/data_type.ts";
import { bufferOf } from "../shared/connection/node_buffer.ts";
import type { Lines } from "../shared/sql/block_writes.ts";
import type { Column } from "../shared/sql/table.ts";
import { textType } from "../shared/sql/table_change.ts";
import type { Database } from "./database.ts";
import { cellValue, insertOf, isConverted, statementRows } from "./inserts.ts";
import { exactNumber } from "./numbers.ts";
import type { SqliteColumn } from "./table.ts";

/** The type whose values a column stores unchanged. */
export function storedType({ affinity, isBytes }: SqliteColumn): DataType {
  if (isBytes) return { kind: "bytes", isHex: true };
  if (affinity === "text" || affinity === "blob") return textType;
  return { kind: affinity === "real" ? "double" : "long" };
}

/** It needs a transaction. */
export function insertLines(
  database: Database,
  { table, columns, blocks }: Lines<SqliteColumn>,
): void {
  for (const block of blocks) {
    const cells = new CellValues(block), fields = block.shape.columns;
    let left = block.count;
    for (const rows of [statementRows(columns, table), 1]) {
      if (left < rows) continue;
      const statement = database.prepared(insertOf(columns, table, rows));
      const values = Array<SQLInputValue>(rows * columns.length).fill(null);
      for (; left >= rows; left -= rows) {
        for (let at = 0; at < values.length; at++) {
          const n = at % columns.length;
          values[at] = cells.next(columns[n]!, fields[n]!.form);
        }
        statement.run(...values);
      }
    }
  }
}

/** Such a number has the same value as a double. */
const shortNumber = /^(?!-0)[-\d.]{1,15}$/;

class CellValues {
  readonly #cells: BlockCells;
  readonly #view: DataView;
  /** The lines with a character for each byte, and their place in the view. A value in ASCII is a slice of them. */
  readonly #chars: string;
  readonly #shift: number;
  readonly #made = new ByteWriter();

  constructor(block: Block) {
    this.#cells = new BlockCells(block);
    this.#view = this.#cells.view;
    this.#chars = bufferOf(block.lines).toString("latin1");
    this.#shift = block.borders[0]!;
  }

  next(column: Column<SqliteColumn>, form: CellForm): SQLInputValue {
    const cells = this.#cells, made = this.#made;
    if (!cells.next()) return null;
    const { view, start, end } = cells, type = column.chosen?.type;
    made.length = 0;
    if (form === "boolean") {
      const isTrue = view.getUint8(start) === 0x74;
      return column.isText ? `${isTrue}` : isTrue ? 1n : 0n;
    }
    if (form === "timestamp") {
      writeCellJson(made, form, view, start, end);
      return textIn(made.bytes, 1, made.length - 1);
    }
    if (type && isConverted(type)) {
      const { bytes, length } = made.range(view, start, end);
      return cellValue(type, bytes, 0, length)!;
    }
    const text = this.#text(view, start, end);
    if (form === "text") return column.isBytes && hexBytes(text) || text;
    if (form === "json" || column.isText) return text;
    return column.affinity !== "blob" && shortNumber.test(text)
      ? Number(text)
      : exactNumber(text) ?? text;
  }

  #text(view: DataView, start: number, end: number): string {
    let bits = view === this.#view ? 0 : 128;
    for (let at = start; at < end; at++) bits |= view.getUint8(at);
    if (bits < 128) {
      return this.#chars.slice(start - this.#shift, end - this.#shift);
    }
    const { bytes, length } = this.#made.range(view, start, end);
    return textIn(bytes, 0, length);
  }
}
