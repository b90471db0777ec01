/** Makes the records that are not in the server's log: the rows of chunks, and notices. A row allocates nothing. */
import { Buffer } from "node:buffer";
import { systemClock } from "../../../../base/clock.ts";
import type { StageName } from "../../contract/contract.ts";
import { sourceKey } from "../../source/source_key.ts";
import {
  BatchBuilder,
  sharedFields,
} from "../../../../core/records/batch_builder.ts";
import {
  type Block,
  BlockBuilder,
} from "../../../../core/records/blocks/block.ts";
import {
  type ByteWriter,
  viewOf,
} from "../../../../core/records/byte_writer.ts";
import {
  changeEntry,
  type Notice,
  noticePayload,
  positionText,
} from "../../../../core/records/table_change.ts";
import type { TypedShape } from "../../column_types/block_types.ts";
import { chunkEventBytes, chunkEventRecords } from "../limits.ts";

/** The position in the stream at which records are added. */
export interface StreamPosition {
  readonly position: string;
  /** The entries that the changes of this source have. */
  readonly metadata: Readonly<Record<string, string>>;
  readonly eventTime: { readonly seconds: bigint; readonly nanos: number };
}

export interface CopiedTable {
  readonly id: number;
  /** As records name it: `schema.table`. */
  readonly name: string;
  /** The value of the metadata entry for the table. */
  readonly text: string;
}

export type NamedTable = Omit<CopiedTable, "id">;

/** The rows of a chunk. Both writers are about the row of the last `moveTo`. */
export interface CopiedRows {
  readonly count: number;
  /** "absent" if the table has no row with that key, and "dropped" if a change has replaced the row. */
  moveTo(i: number): "present" | "absent" | "dropped";
  writeKey(out: ByteWriter): void;
  /** Writes the payload from the value of `after` to its end. */
  writeAfter(payload: ByteWriter): void;
  /** Set if rows can go on in blocks. */
  readonly lines?: CopiedLines | undefined;
}

export interface CopiedLines
  extends Required<Pick<TypedShape, "columns" | "key">> {
  /** Appends the line of row `i`, which then counts as dropped. False if the row needs a record, or none. */
  take(i: number, out: ByteWriter): boolean;
}

const copiedEntry = { [changeEntry.copied]: "true" };
const beforeInsert = 'null,"after":';

export class CopyRecords {
  /** A row that is copied twice may have changed, so no key is used again. */
  readonly #keyHead: DataView;
  /** Is used again until a chunk has no lines. */
  #block: BlockBuilder | undefined;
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

  /** With `into`, the notice becomes the last record of that batch. */
  notice(
    table: NamedTable,
    notice: Notice,
    place: StreamPosition,
    into?: BatchBuilder,
  ): void {
    const batch = this.#next(into);
    batch.payload.text(noticePayload(table.name));
    batch.fields.raw(
      sharedFields(sharedParts("notice", table, place, {
        [changeEntry.notice]: JSON.stringify(notice),
      })),
    );
    batch.end();
  }

  /** Yields the earlier records, and then the rows that are lines. `rows` has the others. */
  *blocks(
    table: CopiedTable,
    { lines, count }: CopiedRows,
    place: StreamPosition,
  ): Generator<BatchBuilder | Block> {
    if (!lines) return void (this.#block = undefined);
    if (this.#batch) yield this.take()!;
    const { seconds, nanos } = place.eventTime;
    const block = this.#block ??= new BlockBuilder();
    const shape: TypedShape = {
      ...sharedParts("insert", table, place, copiedEntry),
      eventTime: { seconds: Number(seconds), nanos },
      columns: lines.columns,
      key: lines.key,
      keyStart: new TextDecoder().decode(this.#keyHead),
      around: [headOf("insert", table) + beforeInsert, "}"],
    };
    for (let i = 0; i < count;) {
      i = this.#fillBlock(block, lines, i, count);
      if (block.count > 0) yield block.take(shape);
    }
  }

  /** Yields each batch that is full. An absent row becomes a delete. */
  *rows(
    table: CopiedTable,
    chunk: CopiedRows,
    place: StreamPosition,
  ): Generator<BatchBuilder> {
    const partsOf = (op: string, beforeRow: string): RowParts => ({
      head: viewOf(new TextEncoder().encode(headOf(op, table) + beforeRow)),
      fields: viewOf(sharedFields(sharedParts(op, table, place, copiedEntry))),
    });
    const insert = partsOf("insert", beforeInsert);
    const remove = partsOf("delete", "");
    for (let i = 0; i < chunk.count;) {
      i = this.#fill(chunk, i, insert, remove);
      if (i < chunk.count) yield this.take()!;
    }
  }

  /** Returns the first row that did not fit. */
  #fill(
    chunk: CopiedRows,
    from: number,
    insert: RowParts,
    remove: RowParts,
  ): number {
    const { count } = chunk;
    for (let i = from; i < count; i++) {
      const row = chunk.moveTo(i);
      if (row === "dropped") continue;
      const batch = this.#next(), { payload } = batch;
      const { head, fields } = row === "absent" ? remove : insert;
      chunk.writeKey(batch.key);
      payload.range(head, 0, head.byteLength);
      if (row === "absent") {
        chunk.writeKey(payload);
        payload.text(',"after":null}');
      } else chunk.writeAfter(payload);
      batch.fields.range(fields, 0, fields.byteLength);
      batch.end();
      if (
        batch.count >= chunkEventRecords ||
        payload.length >= chunkEventBytes
      ) return i + 1;
    }
    return count;
  }

  #fillBlock(
    block: BlockBuilder,
    lines: CopiedLines,
    from: number,
    count: number,
  ): number {
    let i = from;
    while (i < count && block.lines.length < chunkEventBytes) {
      if (lines.take(i++, block.lines)) block.end(this.#count++);
    }
    return i;
  }

  /** Starts a record. */
  #next(batch = this.#batch ??= new BatchBuilder()): BatchBuilder {
    const head = this.#keyHead;
    batch.idempotencyKey.range(head, 0, head.byteLength).decimal(this.#count++);
    return batch;
  }
}

/** The rows as a serialized RecordBatch for `verify`. */
export function inspectedBatch(
  stage: StageName,
  table: CopiedTable,
  rows: CopiedRows,
  metadata: StreamPosition["metadata"],
): Uint8Array {
  const records = new CopyRecords(stage);
  const seconds = BigInt(Math.floor(systemClock.nowMs() / 1_000));
  const place = {
    position: positionText(0n, 0),
    metadata,
    eventTime: { seconds, nanos: 0 },
  };
  const sourceId = `${stage.pipelineId}/${stage.stageId}`;
  const first = { sourceId, partition: 0, sequenceNumber: 1n };
  const parts = [...records.rows(table, rows, place), records.take()];
  return Buffer.concat(parts.flatMap((it) => it?.serialize(first) ?? []));
}

interface RowParts {
  /** The payload up to the row. */
  readonly head: DataView;
  readonly fields: DataView;
}

function headOf(op: string, { name }: CopiedTable): string {
  return `{"op":"${op}","table":${JSON.stringify(name)},"before":`;
}

function sharedParts(
  op: string,
  { name, text }: NamedTable,
  { position, metadata, eventTime }: StreamPosition,
  more: Record<string, string>,
) {
  return {
    recordType: `${name}.${op}`,
    metadata: {
      ...metadata,
      [changeEntry.position]: position,
      [changeEntry.table]: text,
      ...more,
    },
    eventTime,
  };
}
