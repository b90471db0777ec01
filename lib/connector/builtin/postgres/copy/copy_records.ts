/** Makes the records that are not in the WAL: the rows of chunks, and notices. A row allocates nothing. */
import { BatchBuilder, sharedFields } from "../../../../data/batch_builder.ts";
import { viewOf } from "../../../../data/byte_writer.ts";
import {
  changeEntry,
  type Notice,
  noticePayload,
} from "../../../../data/table_change.ts";
import type { StageName } from "../../../contract.ts";
import { sourceKey } from "../../../source/source_key.ts";
import { postgresEventBytes, postgresEventRecords } from "../limits.ts";
import { constant } from "../pgoutput.ts";
import { writeRow } from "../row_json.ts";
import type { Chunk } from "./chunk.ts";
import { type DescribedTable, writeJsonNulls } from "./described_table.ts";

/** The place in the stream at which records are added. */
export interface Place {
  readonly position: string;
  readonly lsn: string;
  readonly eventTime: { readonly seconds: bigint; readonly nanos: number };
}

export class CopyRecords {
  /** A row that is copied twice may have changed, so no key is used again. */
  readonly #keyHead: DataView;
  #count = 0;
  #batch: BatchBuilder | undefined;

  constructor(stage: StageName) {
    this.#keyHead = viewOf(sourceKey(stage, `${crypto.randomUUID()}/`));
  }

  /** The records since the last call, if there are any. */
  take(): BatchBuilder | undefined {
    const batch = this.#batch;
    this.#batch = undefined;
    return batch;
  }

  notice(table: DescribedTable, notice: Notice, place: Place): void {
    const batch = this.#next();
    batch.payload.text(noticePayload(table.name));
    batch.fields.raw(
      fieldsOf("notice", table, place, {
        [changeEntry.notice]: JSON.stringify(notice),
      }),
    );
    batch.end();
  }

  /** Yields each batch that is full. An absent row becomes a delete. */
  *rows(
    table: DescribedTable,
    chunk: Chunk,
    place: Place,
  ): Generator<BatchBuilder> {
    const partsOf = (op: string, beforeRow: string): RowParts => ({
      head: constant(headOf(op, table) + beforeRow),
      fields: viewOf(
        fieldsOf(op, table, place, { [changeEntry.copied]: "true" }),
      ),
    });
    const insert = partsOf("insert", 'null,"after":');
    const remove = partsOf("delete", "");
    for (let i = 0; i < chunk.count;) {
      i = this.#fill(table, chunk, i, insert, remove);
      if (i < chunk.count) yield this.take()!;
    }
  }

  /** Returns the first row that did not fit. */
  #fill(
    table: DescribedTable,
    chunk: Chunk,
    from: number,
    insert: RowParts,
    remove: RowParts,
  ): number {
    const { written, writtenKey } = table, { row, count } = chunk;
    for (let i = from; i < count; i++) {
      const view = chunk.read(i);
      if (!view) continue;
      const batch = this.#next(), { payload } = batch;
      const { head, fields } = chunk.isAbsent ? remove : insert;
      writeRow(batch.key, view, writtenKey, row);
      payload.range(head, 0, head.byteLength);
      if (chunk.isAbsent) {
        writeRow(payload, view, writtenKey, row);
        payload.text(',"after":null}');
      } else {
        writeRow(payload, view, written, row);
        writeJsonNulls(payload.byte(closingBrace), view, table, row);
      }
      batch.fields.range(fields, 0, fields.byteLength);
      batch.end();
      if (
        batch.count >= postgresEventRecords ||
        payload.length >= postgresEventBytes
      ) return i + 1;
    }
    return count;
  }

  /** Starts a record. */
  #next(): BatchBuilder {
    const batch = this.#batch ??= new BatchBuilder(), head = this.#keyHead;
    batch.idempotencyKey.range(head, 0, head.byteLength).decimal(this.#count++);
    return batch;
  }
}

interface RowParts {
  /** The payload up to the row. */
  readonly head: DataView;
  readonly fields: DataView;
}

const closingBrace = 125;

function headOf(op: string, { name }: DescribedTable): string {
  return `{"op":"${op}","table":${JSON.stringify(name)},"before":`;
}

function fieldsOf(
  op: string,
  { name, text }: DescribedTable,
  { position, lsn, eventTime }: Place,
  more: Record<string, string>,
): Uint8Array {
  return sharedFields({
    recordType: `${name}.${op}`,
    metadata: {
      "postgres.lsn": lsn,
      [changeEntry.position]: position,
      [changeEntry.table]: text,
      ...more,
    },
    eventTime,
  });
}
