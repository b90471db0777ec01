/**
 * A block has an array as JSON. With braces for its brackets, a plain one is the server's own text of that array.
 *
 *   column   JSON            for COPY
 *   text[]   ["a","b\"c"]    {"a","b\"c"}
 *   int[]    [1, 2]          {1, 2}
 *   text[]   ["a\n"]         none, because the server would read "an"
 *   int[]    [null], [[1]]   none, so the block goes as records
 */
import type { Block } from "../../../core/records/blocks/block.ts";
import { bufferOf } from "../../shared/connection/node_buffer.ts";
import type { PostgresColumn } from "./table.ts";

/** Bytes of an array that the sink checks in a block. With a larger one, the block goes as records. */
const postgresArrayCellBytesMax = 256 * 1024;

type Column = Pick<PostgresColumn, "isArray" | "output">;

/** The plain cells, by the function that prints an element. A cell has each backslash of its JSON twice. */
const plainCells: readonly (readonly [output: RegExp, cell: RegExp])[] = [
  [
    /^(text|varchar|uuid_|enum_)out$/,
    /^\[(?:"[^"\\]*(?:\\\\(?:"|\\\\)[^"\\]*)*"[, ]*)*\]$/,
  ],
  [/^(int\d|float\d|numeric_)out$/, /^\[[-+\d.e, ]*\]$/],
  [/^boolout$/, /^\[(?:true|false|[, ])*\]$/],
];

/** The lines of a block for a COPY into these columns. Undefined unless each array is plain. */
export function linesFor(
  block: Block,
  columns: readonly Column[],
): Uint8Array | undefined {
  const { shape, borders, count } = block;
  const arrays = columns.map((it, n) =>
    it.isArray && shape.columns[n]!.form === "json"
  );
  const last = arrays.lastIndexOf(true);
  if (last < 0) return block.lines;
  const plain = columns.map(({ output }) =>
    plainCells.find(([each]) => each.test(output))?.[1]
  );
  const lines = new Uint8Array(block.lines),
    chars = bufferOf(lines).toString("latin1");
  for (let row = 0; row < count; row++) {
    let start = borders[row]! - borders[0]!;
    for (let n = 0, end; n <= last; n++, start = end + 1) {
      end = chars.indexOf(n + 1 < columns.length ? "\t" : "\n", start);
      if (!arrays[n] || chars.startsWith("\\N", start)) continue;
      if (end - start > postgresArrayCellBytesMax) return undefined;
      if (!plain[n]?.test(chars.slice(start, end))) return undefined;
      lines[start] = 0x7b;
      lines[end - 1] = 0x7d;
    }
  }
  return lines;
}
