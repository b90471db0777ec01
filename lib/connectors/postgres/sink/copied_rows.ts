/** Writes new rows with COPY. It costs the server less than INSERT, and the server works while the rows are read. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter, copyRange } from "../../../core/records/byte_writer.ts";
import { fieldJson } from "../../../core/records/field.ts";
import { JsonFlag } from "../../../core/records/json/json_scan.ts";
import { type Cells, char, hasEscape } from "../../shared/sql/cells.ts";
import { namesOf } from "../../shared/sql/clauses.ts";
import { writeCopyValue } from "./cell_texts.ts";
import type { Sql } from "../database.ts";
import {
  postgresCopyPieceBytes,
  postgresCopyRowsMin,
  postgresSinkCopyBytesMin,
  postgresSinkCopyRowsMin,
} from "../limits.ts";
import { copyIn } from "../wire/copy_in.ts";
import type { Column, Rows } from "./table.ts";

/** Records that a sink reads at a time for COPY. The server stores them while the sink reads the next ones. */
const sliceRows = 1_000;

const tab = 9, lineFeed = 10;

/** True if a batch is worth the further round trips of COPY. */
export function isLarge({ count, bytes }: BatchView): boolean {
  return count >= postgresSinkCopyRowsMin ||
    count >= postgresCopyRowsMin && bytes.length >= postgresSinkCopyBytesMin;
}

/** The rows of a part of a batch. Undefined if the table must change for them. */
type RowsOf = (slice: BatchView) => Promise<Rows | undefined>;

/** One COPY of a batch. The server stores a slice while the sink reads the next one. */
export class BatchCopy {
  /** The rows of each slice that has been read. */
  readonly slices: Rows[];
  readonly #batch: BatchView;
  readonly #rowsOf: RowsOf;
  readonly #columns: readonly Column[];

  private constructor(
    batch: BatchView,
    rowsOf: RowsOf,
    first: Rows,
    columns: readonly Column[],
  ) {
    this.slices = [first];
    this.#batch = batch;
    this.#rowsOf = rowsOf;
    this.#columns = columns;
  }

  /** Undefined if the first slice shows that COPY cannot store the batch. */
  static async of(
    batch: BatchView,
    rowsOf: RowsOf,
  ): Promise<BatchCopy | undefined> {
    const first = await rowsOf(batch.slice(0, sliceRows));
    const columns = first && copiedColumns(first);
    return columns && new BatchCopy(batch, rowsOf, first, columns);
  }

  /** The indexes of the records that are rows. */
  *accepted(): Generator<number> {
    for (const [n, { accepted }] of this.slices.entries()) {
      for (const i of accepted) yield n * sliceRows + i;
    }
  }

  get parts(): readonly { rows: Rows; indexes: readonly number[] }[] {
    return this.slices.map((rows) => ({ rows, indexes: rows.accepted }));
  }

  get refusals(): (readonly [number, Error])[] {
    return this.slices.flatMap(({ refusals }, n) =>
      Array.from(refusals, ([i, why]) => [n * sliceRows + i, why] as const)
    );
  }

  /** Throws if a later slice needs other columns. It ends only after `opening` has succeeded. */
  run(sql: Pick<Sql, "unsafe">, opening: Promise<unknown>): Promise<void> {
    const { name } = this.slices[0]!.table;
    const text = `copy ${name} (${namesOf(this.#columns)}) from stdin`;
    return copyIn(sql, text, this.#pieces(opening));
  }

  async *#pieces(opening: Promise<unknown>): AsyncGenerator<Uint8Array> {
    const batch = this.#batch, columns = this.#columns;
    const out = new ByteWriter(new Uint8Array(2 * postgresCopyPieceBytes));
    yield* piecesOf(out, this.slices[0]!, columns);
    for (let from = sliceRows; from < batch.count; from += sliceRows) {
      const rows = await this.#rowsOf(batch.slice(from, from + sliceRows));
      const own = rows && copiedColumns(rows);
      if (
        !rows || own?.length !== columns.length ||
        own.some((each, n) => each !== columns[n])
      ) {
        throw new ConveyorError(Code.Aborted, "The rows need other columns");
      }
      this.slices.push(rows);
      yield* piecesOf(out, rows, columns);
    }
    await opening;
    out.free();
  }
}

/**
 * The columns of a COPY that stores the rows as a plain INSERT does, if there is one. A column without a default
 * is among them in any case, so that slices with other fields can share the COPY.
 */
function copiedColumns(
  { accepted, cells, table }: Rows,
): readonly Column[] | undefined {
  const given = new Set(cells.given(table.columns, accepted));
  const takesCopy = (it: Column) => it.takesCopy && it.input !== "member";
  if (
    !given.values().every(takesCopy) || cells.runs(accepted, false).length !== 1
  ) return undefined;
  return table.columns.filter((it) =>
    given.has(it) || !it.hasDefault && it.mayCopy && takesCopy(it)
  );
}

function* piecesOf(
  out: ByteWriter,
  { cells, accepted: indexes }: Rows,
  columns: readonly Column[],
): Generator<Uint8Array> {
  const fields = columns.map((column) => ({
    firstCell: cells.cell(column, 0),
    isJson: column.input === "json",
  }));
  for (let k = 0; k < indexes.length; out.length = 0) {
    while (k < indexes.length && out.length < postgresCopyPieceBytes) {
      writeLine(out, cells, fields, indexes[k++]!);
    }
    yield out.written;
  }
}

function writeLine(
  out: ByteWriter,
  cells: Cells,
  fields: readonly { readonly firstCell: number; readonly isJson: boolean }[],
  i: number,
): void {
  const { ranges, batch, made } = cells;
  const hasEscapes = cells.flags[i]! & JsonFlag.Escapes;
  for (let n = 0; n < fields.length; n++) {
    const { firstCell, isJson } = fields[n]!, cell = firstCell + 2 * i | 0;
    const start = ranges[cell]!, signedEnd = ranges[cell + 1]!;
    const end = Math.abs(signedEnd) | 0;
    const view = signedEnd < 0 ? made.view : batch.view;
    const first = end === 0 ? char.n : view.getUint8(start);
    const quotes = first === char.quote ? 1 : 0;
    if (start === 0) out.byte(char.backslash).byte(0x4e).byte(tab);
    else if (
      isJson || first === char.object || first === char.array ||
      hasEscapes && hasEscape(view, start, end)
    ) {
      const source = signedEnd < 0 ? made : batch;
      if (quotes && !isJson) requireUnicode(fieldJson(source, start, end));
      writeCopyValue(out, source, start, end, isJson);
      out.byte(tab);
    } else {
      out.reserve(end - start + 1);
      const from = start + quotes, target = out.view;
      const at = copyRange(target, out.length, view, from, end - quotes);
      target.setUint8(at, tab);
      out.length = at + 1;
    }
  }
  out.bytes[out.length - 1] = lineFeed;
}

/** UTF-8 would replace half of a surrogate pair. The INSERT that follows refuses the row. */
function requireUnicode(text: unknown): void {
  if ((text as string).isWellFormed()) return;
  throw new ConveyorError(Code.InvalidArgument, "A text is not Unicode");
}
