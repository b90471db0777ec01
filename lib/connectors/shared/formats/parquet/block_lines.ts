/**
 * Turns the rows of a flat Parquet file into the lines of a block. A cell is the JSON of its value without quotes, so
 * this file has no rule about values. It takes only rows that are plainly fine, and any other row becomes a record.
 *
 *   column          JSON               cell
 *   decimal(5, 2)   12.50              12.50
 *   date            "2026-01-31"       2026-01-31
 *   string          "say \"hi\"\n"     say "hi"\n
 *   decimal(5, 2)   1234.50            none, because the type does not hold it
 *   date            5000000            none, because a day after the year 9999 has no text
 */
import { isUtf8 } from "node:buffer";
import {
  BlockBuilder,
  writeCellText,
} from "../../../../core/records/blocks/block.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { TypedColumn } from "../../column_types/block_types.ts";
import { fits } from "../../column_types/fitting.ts";
import { formOf } from "../cells/block_typer.ts";
import { decodedBytesMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import type { LineMaker } from "../row.ts";
import { Physical } from "./codes.ts";
import type { ColumnReader } from "./column_reader.ts";
import type { Leaf, Shape } from "./file_schema.ts";

const tab = 9, lf = 10, cr = 13, quote = 0x22, backslash = 0x5c;
/** A byte of a cell takes at most this many bytes as JSON. */
const jsonGrowth = 6;

/** "checked" is for the types that have fewer values than their bytes can spell. */
type Way = "text" | "document" | "certain" | "checked";

/** The caller ends each row in `builder`. */
export class ParquetLines implements LineMaker {
  readonly builder: BlockBuilder = new BlockBuilder();
  readonly nameBytes: number;
  readonly #columns: readonly TypedColumn[];
  readonly #ways: readonly Way[];
  /** The record of a longer line can be too large. */
  readonly #lineBytesMax: number;
  readonly #json = new ByteWriter();

  /** Undefined unless each field is a single value with a name of its own. */
  static of(row: Shape, leaves: readonly Leaf[]): ParquetLines | undefined {
    const isFlat = row.kind === "object" &&
      row.members.every(({ kind }) => kind === "leaf") &&
      new Set(row.names).size === leaves.length;
    return isFlat ? new ParquetLines(leaves) : undefined;
  }

  private constructor(leaves: readonly Leaf[]) {
    this.#columns = leaves.map(({ path, type }) => (
      { name: path, form: formOf(type), type }
    ));
    this.#ways = leaves.map(wayOf);
    this.nameBytes = leaves.reduce((sum, it) => sum + it.path.length + 4, 0);
    this.#lineBytesMax = decodedBytesMax / jsonGrowth - this.nameBytes;
  }

  takeColumns(): readonly TypedColumn[] {
    return this.#columns;
  }

  /** Returns false, and neither writes nor moves a column, if the next row has a doubtful value. */
  addRow(columns: readonly ColumnReader[]): boolean {
    const out = this.builder.lines, before = out.length;
    for (let k = 0; k < columns.length; k++) {
      if (
        !this.#addCell(columns[k]!, this.#ways[k]!, out) ||
        out.byte(tab).length - before > this.#lineBytesMax
      ) {
        out.length = before;
        return false;
      }
    }
    out.bytes[out.length - 1] = lf;
    for (let k = 0; k < columns.length; k++) columns[k]!.next();
    return true;
  }

  #addCell(column: ColumnReader, way: Way, out: ByteWriter): boolean {
    const { leaf, definition } = column;
    if (definition !== leaf.defined) return !!out.byte(backslash).byte(0x4e);
    if (way === "text") return column.write(out, writeText) as boolean;
    const json = this.#json;
    json.length = 0;
    try {
      column.write(json);
    } catch (error) {
      if (error instanceof Misfit) return false;
      throw error;
    }
    const { bytes, view, length } = json;
    if (way === "document") {
      // The record of a line has a space for each line end.
      return !json.written.includes(lf) && !json.written.includes(cr) &&
        writeText(out, json, 0, length);
    }
    const inset = bytes[0] === quote ? 1 : 0;
    out.range(view, inset, length - inset);
    return way === "certain" || fits(leaf.type, bytes, 0, length, false);
  }
}

function wayOf({ type: { kind }, physical }: Leaf): Way {
  if (kind === "string") return "text";
  if (kind === "json") return "document";
  const isCertain = physical === Physical.Float ||
    /^(boolean|u?int|u?long|double|uuid|bytes)$/.test(kind);
  return isCertain ? "certain" : "checked";
}

/** Returns false for bytes that are not UTF-8, and for a zero byte. */
function writeText(
  out: ByteWriter,
  { bytes, view }: Pick<ByteWriter, "bytes" | "view">,
  start: number,
  end: number,
): boolean {
  let bits = 0, hasEscape = false;
  for (let at = start; at < end; at++) {
    const byte = bytes[at]!;
    bits |= byte;
    if (byte > cr && byte !== backslash) continue;
    if (byte === 0) return false;
    hasEscape = true;
  }
  if (hasEscape) writeCellText(out, view, start, end);
  else out.range(view, start, end);
  return bits < 128 || isUtf8(bytes.subarray(start, end));
}
