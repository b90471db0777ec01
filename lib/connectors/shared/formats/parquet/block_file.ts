/**
 * Makes a Parquet file of a batch with blocks. Usual cells go straight into their column. Any other cell becomes
 * JSON, and takes the way of a record's value, so this file has no rule about types.
 *
 *   cell             column         way
 *   12.50            decimal(9, 2)  straight
 *   2026-01-31       date           straight
 *   1e3              decimal(9, 2)  as the JSON 1e3
 *   {"a": [1]}       struct         as this JSON
 *   NaN              decimal(9, 2)  as the JSON "NaN", which throws a Misfit
 */
import { nextTurn } from "../../../../base/pause.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import {
  type Block,
  BlockCells,
  type BlockShape,
} from "../../../../core/records/blocks/block.ts";
import { ByteWriter, copyRange } from "../../../../core/records/byte_writer.ts";
import {
  type CellForm,
  writeCellJson,
} from "../../../../core/records/cell_json.ts";
import { Misfit } from "../misfit.ts";
import type { ColumnWriter } from "./column_writer.ts";
import { FileBuilder, type FileStyle, type Slot } from "./file_builder.ts";
import type { LeafType } from "./leaf_types.ts";
import { PayloadColumns } from "./payload_columns.ts";
import {
  writeHex,
  writeShortNumber,
  writeShortTime,
  writeUuid,
} from "./plain_values.ts";
import type { RowEncoder } from "./row_encoder.ts";
import { hasPlainRows } from "./row_sample.ts";

const Way = {
  Json: 0,
  Text: 1,
  Number: 2,
  Time: 3,
  Boolean: 4,
  Uuid: 5,
  Hex: 6,
};

/** Where the cells of one column of a block go. */
interface Target {
  readonly form: CellForm;
  /** The index of its field in the schema. */
  readonly field: number;
  readonly way: number;
  readonly leaf: LeafType;
  readonly column: ColumnWriter;
}

export class BlockFile {
  /** True if the row that was added last is a record with cells. */
  hasCells = false;
  readonly #encoder: RowEncoder;
  readonly #file: FileBuilder;
  readonly #json = new ByteWriter();
  readonly #tagged = new ByteWriter();
  #payloads: PayloadColumns | undefined;

  constructor(encoder: RowEncoder, style: FileStyle) {
    this.#encoder = encoder;
    this.#file = new FileBuilder(encoder.type, style);
  }

  /** Throws as `RowEncoder` does, at the first row that does not fit. */
  async of(runs: readonly BatchView[]): Promise<Uint8Array> {
    const file = this.#file;
    for (const run of runs) {
      const block = run.blocks?.[0], { payloadBlock } = run;
      const isPlain = block && hasPlainRows(block.shape);
      for (let row = 0; row < run.count;) {
        if (payloadBlock) row = this.#addPayloads(payloadBlock, row);
        else if (isPlain) row = this.#addLines(block, row);
        else row = this.#addRecord(run, row);
        if (!file.isPageFull) continue;
        file.endPage();
        await nextTurn();
      }
    }
    return file.end();
  }

  #addPayloads(block: Block, row: number): number {
    this.hasCells = false;
    this.#payloads ??= new PayloadColumns(this.#encoder, this.#file);
    return this.#payloads.add(block, row);
  }

  #addRecord(run: BatchView, row: number): number {
    const tagged = this.#tagged;
    this.hasCells = run.hasCells(row);
    tagged.length = 0;
    this.#encoder.encode(run, row, tagged);
    this.#file.addRow(tagged.view, 0, tagged.length);
    return row + 1;
  }

  /** Adds rows until the page is full. Returns the next row. */
  #addLines(block: Block, first: number): number {
    const file = this.#file, { bytes, borders, count } = block;
    this.hasCells = false;
    const targets = this.#targetsOf(block.shape), cells = new BlockCells(block);
    const filled = new Set(targets.map(({ field }) => field));
    const absent = file.fields.filter((_, field) => !filled.has(field));
    const lines = cells.view;
    let row = first;
    for (cells.moveTo(row); row < count && !file.isPageFull; row++) {
      for (let n = 0; n < targets.length; n++) {
        const target = targets[n]!;
        if (!cells.next()) file.addNull(file.fields[target.field]!);
        else if (writeUsual(target, cells, cells.view === lines && bytes)) {
          target.column.addLevels(1, 0);
        } else this.#addAsJson(target, cells);
      }
      for (let n = 0; n < absent.length; n++) file.addNull(absent[n]!);
      file.countRow(borders[row + 1]! - borders[row]!);
    }
    return row;
  }

  #addAsJson({ form, field }: Target, cell: BlockCells): void {
    const json = this.#json, tagged = this.#tagged, file = this.#file;
    json.length = tagged.length = 0;
    writeCellJson(json.byte(0x5b), form, cell.view, cell.start, cell.end);
    this.#encoder.encodeItem(field, json.byte(0x5d), tagged);
    file.addValue(file.fields[field]!, tagged.view);
  }

  #targetsOf({ columns }: BlockShape): Target[] {
    return columns.map(({ name, form }) => {
      const field = this.#encoder.type.indexes.get(name);
      if (field === undefined) throw new Misfit("has a new column");
      const slot = this.#file.fields[field]!, { leaf, columns } = slot;
      return { form, field, way: wayOf(form, slot), leaf, column: columns[0]! };
    });
  }
}

function wayOf(form: CellForm, { kind, leaf: { type } }: Slot): number {
  if (kind !== "leaf" || form === "json") return Way.Json;
  if (form === "number") return Way.Number;
  if (form === "boolean") return type.kind === form ? Way.Boolean : Way.Json;
  if (type.kind === "time") return Way.Time;
  if (form === "timestamp") return Way.Json;
  if (type.kind === "uuid") return Way.Uuid;
  if (type.kind === "bytes") return Way.Hex;
  return type.kind === "string" ? Way.Text : Way.Json;
}

/** Returns false, and appends nothing, if the cell is not usual. `bytes` has the cell, unless it has an escape. */
function writeUsual(
  { way, leaf, column: { values: out } }: Target,
  { view, start, end }: BlockCells,
  bytes: Uint8Array | false,
): boolean {
  switch (way) {
    case Way.Text:
      out.reserve(4 + end - start);
      out.view.setInt32(out.length, end - start, true);
      out.length = copyRange(out.view, out.length + 4, view, start, end);
      return true;
    case Way.Number:
      return bytes && writeShortNumber(leaf, bytes, start, end, out);
    case Way.Time:
      return bytes && writeShortTime(leaf, bytes, start, end, out);
    case Way.Boolean:
      out.byte(view.getUint8(start) === 0x74 ? 1 : 0);
      return true;
    case Way.Uuid:
      return writeUuid(view, start, end, out);
    case Way.Hex:
      return writeHex(view, start, end, out);
  }
  return false;
}
