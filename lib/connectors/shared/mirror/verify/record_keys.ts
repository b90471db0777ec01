// Pure: no I/O, no clock, no randomness.
/** Reads the key of a change from its payload, as a mirror does. */
import type { RowKey } from "../../contract/inspection.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import type { SourceTable } from "../../../../core/records/table_change.ts";
import { RowReader } from "../changes/rows.ts";

/** The function throws MalformedChange. A truncate has an empty key. */
export function keyReader(
  batch: BatchView,
  table: SourceTable,
): (i: number) => RowKey {
  const reader = new RowReader(batch, table);
  return (i) => {
    const op = reader.read(i);
    if (op === "truncate") return [];
    const cells = op === "delete" ? reader.before : reader.after;
    return reader.key.map((n) => reader.textAt(cells, n)!);
  };
}
