/**
 * Reads the cells of a row as the fields of a sink's schema, as `types` reads them on a source. A cell
 * that does not fit stays text, so the encoder of the schema reports it.
 */
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";
import { isNullIn } from "../../../../core/records/cell_marks.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../../../core/records/json/json_scan.ts";
import { type DataType, isNumeric } from "../../column_types/data_type.ts";
import { stringIn } from "../../column_types/fitting.ts";
import { CellReader } from "./cell_reader.ts";

/** A field at the top of a schema. */
export interface SchemaColumn {
  readonly name: string;
  readonly type: DataType;
  /** What NULL becomes. With undefined, the field needs a value. */
  readonly absent: "null" | "missing" | undefined;
}

const quote = 0x22;

export class SchemaCells {
  readonly #columns = new Map<
    string,
    SchemaColumn & { readonly reader: CellReader | undefined }
  >();
  readonly #parts = new JsonParts();
  readonly #out = new ByteWriter();

  constructor(columns: readonly SchemaColumn[]) {
    for (const column of columns) {
      const { type } = column;
      const isRead = isNumeric(type) || /^(boolean|time)$/.test(type.kind);
      const reader = isRead ? new CellReader(type) : undefined;
      this.#columns.set(column.name, { ...column, reader });
    }
  }

  /** `cells` is the mark of the row. The result is valid until the next call. */
  read(payload: Uint8Array, cells: string): Uint8Array {
    const view = viewOf(payload), parts = this.#parts, out = this.#out;
    const flags = scanJson(view, 0, payload.length, parts);
    if (!(flags & JsonFlag.Object)) return payload;
    out.length = 0;
    out.byte(0x7b);
    for (let k = 0; k < parts.count; k++) {
      const from = parts.nameStarts[k]! - 1, before = out.length;
      const start = parts.valueStarts[k]!, end = parts.valueEnds[k]!;
      const name = stringIn(payload, from, parts.nameEnds[k]! + 1);
      const { reader, absent } = this.#columns.get(name) ?? {};
      if (before > 1) out.byte(0x2c);
      out.range(view, from, start);
      const isCell = payload[start] === quote;
      const isEmpty = isCell && end - start === 2;
      if (isEmpty && absent && (reader || isNullIn(cells, name))) {
        if (absent === "null") out.text("null");
        else out.length = before;
      } else if (
        !isCell || isEmpty || !reader?.write(out, payload, start, end)
      ) {
        out.range(view, start, end);
      }
    }
    return out.byte(0x7d).written;
  }
}
