/** Finds the zero bytes in the texts for a database that cannot store them. It removes them, or refuses their rows. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { optionText } from "../../../base/option_words.ts";
import { includesAscii } from "../../../core/records/includes_ascii.ts";
import { textIn } from "../../../../proto/text_cache.ts";
import type { Rows } from "./rows.ts";

/** JSON has only this spelling. */
const zero = "\\u0000";

const removed = "Zero bytes were removed from a text";

export function handleZeroBytes(rows: Rows, removes: boolean): void {
  const { cells, table } = rows, { batch, made, ranges } = cells;
  const { starts, ends } = batch.payloads;
  // A missing payload ends at 0.
  const lastEnd = ends.findLast((end) => end > 0) ?? 0;
  const payloads = batch.bytes.subarray(starts[0], lastEnd);
  if (![payloads, made.written].some((it) => includesAscii(it, zero))) return;
  for (const column of table.columns) {
    // This type keeps the escape as it is.
    if (column.type === "json") continue;
    const found = rows.accepted.filter((i) => {
      const cell = cells.cell(column, i), end = ranges[cell + 1]!;
      const { bytes } = end < 0 ? made : batch;
      const json = textIn(bytes, ranges[cell]!, Math.abs(end));
      const clean = json.replace(/\\u0000|(\\.)/g, "$1");
      if (removes && clean !== json) cells.setJson(column, i, clean);
      return clean !== json;
    });
    if (found.length === 0) continue;
    if (removes) {
      rows.warnings.set(column, { warning: removed, records: found.length });
    } else rows.refuse(found, refusal(column.name));
  }
}

function refusal(column: string): Error {
  return new ConveyorError(
    Code.InvalidArgument,
    `The value for column ${
      quote(column)
    } has a zero byte, which the database cannot store. To remove such bytes, set ${
      optionText("sink", "remove_zero_bytes", true)
    }`,
  );
}
