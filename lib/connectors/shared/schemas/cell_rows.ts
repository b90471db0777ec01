/** Lets the writer of a file with a given schema take rows of CSV and TSV. */
import {
  BatchBuilder,
  sharedFields,
} from "../../../core/records/batch_builder.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import type { FileWriter } from "../formats/binary_format.ts";
import { SchemaCells } from "../formats/cells/schema_cells.ts";
import { messageFormat, type Schema } from "../formats/message_codec.ts";

export async function withCellsRead(
  writer: FileWriter,
  schema: Schema,
): Promise<FileWriter> {
  const format = await messageFormat(schema.type);
  const cells = new SchemaCells(format.columns(schema, { isFramed: false }));
  const copies = new WeakMap<BatchView, BatchView>();
  return {
    ...writer,
    row(batch, i, out) {
      if (!batch.hasCells(i)) return writer.row(batch, i, out);
      let copy = copies.get(batch);
      if (!copy) copies.set(batch, copy = copyOf(batch, cells));
      return writer.row(copy, i, out);
    },
  };
}

/** The copy has only payloads and types, and only for the records with cells. */
function copyOf(batch: BatchView, cells: SchemaCells): BatchView {
  const copy = new BatchBuilder();
  for (let i = 0; i < batch.count; i++) {
    const mark = batch.cells(i);
    if (mark) copy.payload.raw(cells.read(batch.payload(i), mark));
    if (mark) {
      copy.fields.raw(sharedFields({ recordType: batch.recordType(i) }));
    }
    copy.end();
  }
  const first = { sourceId: "", partition: 0, sequenceNumber: 0n };
  const bytes = copy.serialize(first);
  copy.release();
  return new BatchView(bytes);
}
