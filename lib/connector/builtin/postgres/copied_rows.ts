/** Writes new rows with COPY. It costs the server less than INSERT, and the server works while the rows are encoded. */
import { finished } from "node:stream/promises";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { ByteWriter, copyRange } from "../../../data/byte_writer.ts";
import { fieldJson } from "../../../data/field.ts";
import { JsonFlag } from "../../../data/json_scan.ts";
import { type Cells, char, hasEscape } from "../../sql/cells.ts";
import { namesOf } from "../../sql/clauses.ts";
import { writeCopyValue } from "./cell_texts.ts";
import type { Sql } from "./database.ts";
import {
  postgresCopyPieceBytes,
  postgresCopyRowsMin,
  postgresSinkCopyBytesMin,
  postgresSinkCopyRowsMin,
} from "./limits.ts";
import type { Column, Rows } from "./table.ts";

const tab = 9, lineFeed = 10;

/** True if the rows are many, and one COPY stores them as a plain INSERT does. */
export function canCopy({ accepted, cells, table }: Rows): boolean {
  const isLarge = accepted.length >= postgresSinkCopyRowsMin ||
    accepted.length >= postgresCopyRowsMin &&
      cells.batch.bytes.length >= postgresSinkCopyBytesMin;
  return isLarge &&
    cells.given(table.columns, accepted)
      .every(({ takesCopy, input }) => takesCopy && input !== "member") &&
    cells.runs(accepted, false).length === 1;
}

/** Resolves with the number of rows that were sent. */
export async function copyRows(
  sql: Pick<Sql, "unsafe">,
  { accepted, cells, table }: Rows,
): Promise<number> {
  const given = cells.given(table.columns, accepted);
  const text = `copy ${table.name} (${namesOf(given)}) from stdin`;
  await copyIn(sql, text, piecesOf(cells, given, accepted));
  return accepted.length;
}

/** Runs a COPY FROM STDIN. A piece need only be valid until the next is taken. */
export async function copyIn(
  sql: Pick<Sql, "unsafe">,
  text: string,
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  const stream = await sql.unsafe(text).writable();
  const ended = finished(stream);
  try {
    for await (const piece of pieces) {
      const sent = new Promise((resolve) => stream.write(piece, resolve));
      await Promise.race([sent, ended]);
    }
    stream.end();
  } catch (error) {
    stream.destroy(error as Error);
  }
  await ended;
}

function* piecesOf(
  cells: Cells,
  columns: readonly Column[],
  indexes: readonly number[],
): Generator<Uint8Array> {
  const out = new ByteWriter(new Uint8Array(2 * postgresCopyPieceBytes));
  for (let k = 0; k < indexes.length; out.length = 0) {
    while (k < indexes.length && out.length < postgresCopyPieceBytes) {
      writeLine(out, cells, columns, indexes[k++]!);
    }
    yield out.written;
  }
}

function writeLine(
  out: ByteWriter,
  cells: Cells,
  columns: readonly Column[],
  i: number,
): void {
  const { ranges, batch, made } = cells;
  const hasEscapes = cells.flags[i]! & JsonFlag.Escapes;
  for (let n = 0; n < columns.length; n++) {
    const column = columns[n]!, cell = cells.cell(column, i);
    const start = ranges[cell]!, signedEnd = ranges[cell + 1]!;
    const end = Math.abs(signedEnd) | 0;
    const view = signedEnd < 0 ? made.view : batch.view;
    const first = end === 0 ? char.n : view.getUint8(start);
    const isJson = column.input === "json";
    const quotes = first === char.quote ? 1 : 0;
    if (first === char.n) out.byte(char.backslash).byte(0x4e);
    else if (
      isJson || first === char.object || first === char.array ||
      hasEscapes && hasEscape(view, start, end)
    ) {
      const source = signedEnd < 0 ? made : batch;
      if (quotes && !isJson) requireUnicode(fieldJson(source, start, end));
      writeCopyValue(out, source, start, end, isJson);
    } else {
      out.reserve(end - start);
      out.length = copyRange(
        out.view,
        out.length,
        view,
        start + quotes,
        end - quotes,
      );
    }
    out.byte(n + 1 < columns.length ? tab : lineFeed);
  }
}

/** UTF-8 would replace half of a surrogate pair. The INSERT that follows refuses the row. */
function requireUnicode(text: unknown): void {
  if ((text as string).isWellFormed()) return;
  throw new ConveyorError(Code.InvalidArgument, "A text is not Unicode");
}
