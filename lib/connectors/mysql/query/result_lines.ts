/** Turns the rows of a result into the lines of a block. Texts and plain numbers are copied, and never decoded. */
import { Buffer, isUtf8 } from "node:buffer";
import { writeCellText } from "../../../core/records/blocks/block.ts";
import type { CellForm } from "../../../core/records/cell_json.ts";
import type { LineWriter } from "../../shared/sql/query/dialect.ts";
import type { TypedColumn } from "../../shared/column_types/block_types.ts";
import type { RawRow, ResultColumn } from "./result_columns.ts";

const char = { tab: 9, lineFeed: 10, zero: 48, n: 110 };

export function lineColumnOf({ name, type }: ResultColumn): TypedColumn {
  const form: CellForm = type.kind === "time"
    ? type.form === "date" ? "text" : "timestamp"
    : type.kind === "json"
    ? "json"
    : /^(string|bytes|other)$/.test(type.kind)
    ? "text"
    : "number";
  return { name, type, form };
}

/** `jsonOf` gives a value of column `n` as its record has it. The JSON of a time or of bytes is a cell in quotes. */
export function writeLine(
  out: LineWriter,
  columns: readonly TypedColumn[],
  row: RawRow,
  jsonOf: (n: number, value: Buffer) => string,
): void {
  const { lines } = out;
  for (let n = 0; n < columns.length; n++) {
    const { form, type: { kind } } = columns[n]!, value = row[n];
    if (!value) lines.text("\\N");
    else if (kind === "string" || kind === "json" && value[0] !== char.n) {
      writeText(out, value);
    } else if (
      form === "number" && kind !== "float" && value[0] !== char.zero
    ) {
      lines.raw(value);
    } else {
      const json = jsonOf(n, value);
      lines.text(
        json === "null" ? "\\N" : form === "number" ? json : json.slice(1, -1),
      );
    }
    lines.byte(n + 1 < columns.length ? char.tab : char.lineFeed);
  }
  out.end();
}

/** The values of one read of the socket share their memory. */
let view = new DataView<ArrayBufferLike>(new ArrayBuffer(0));

function writeText(out: LineWriter, given: Buffer): void {
  let bits = 0;
  for (let at = 0; at < given.length; at++) {
    if (given[at] === 0) out.isDoubtful = true;
    bits |= given[at]!;
  }
  const { buffer, byteOffset, length } = bits < 128 || isUtf8(given)
    ? given
    : Buffer.from(given.toString());
  if (view.buffer !== buffer) view = new DataView(buffer);
  writeCellText(out.lines, view, byteOffset, byteOffset + length);
}
