/**
 * Turns the messages of one read into records of the buffer's reader. It makes no object for a record.
 *
 * It drops a record with one of two proofs. A **repeat** has the mark and the id of an earlier record. A **late** record
 * was on its way to NATS while a later write stored the same key and content:
 *
 *   message 5   is the last of the stream when router 1 sends "open", and crashes
 *   message 6   "open", which the shop has sent again to router 2
 *   message 7   "paid"
 *   message 8   "open" of router 1, stamped "after 5". So it was sent before message 6 had an ack, and is dropped
 *
 * A resend after that ack is stamped "after 6" or later. So no clock decides that two records are one. The marks, which
 * are times, only choose the attempt that keeps its place.
 */
import { FieldReader } from "../../../../proto/field_reader.ts";
import type { RecordId } from "../../../../proto/messages/common.ts";
import { crc32cIn } from "../../../base/crc32c.ts";
import { contentSum } from "../../../base/retry_digest.ts";
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import type { BufferOptions } from "../contract/definition.ts";
import { bufferRepeatKeys } from "./limits.ts";
import { idTag, recordTag, stampOf, type WriteStamp } from "./messages.ts";
import { RecentKeys, type StoredWrite } from "./recent_keys.ts";

/** The fields of a Record. The reader gives a record a new id and a new ingestion time. */
const typeTag = 0x12;
const keyTag = 0x1a;
const payloadTag = 0x22;
const metadataTag = 0x2a;
const eventTimeTag = 0x32;
const cellsTag = 0xa2;
/** RecordId.idempotency_key */
const idempotencyKeyTag = 0x22;

export class Unpacker {
  /** By mark and id. */
  readonly #written: RecentKeys;
  /** By content. */
  readonly #attempts: RecentKeys;
  readonly #addsIds: boolean;

  constructor({ partitions, id_metadata: addsIds }: BufferOptions) {
    this.#written = new RecentKeys(bufferRepeatKeys / partitions);
    this.#attempts = new RecentKeys(bufferRepeatKeys / partitions);
    this.#addsIds = addsIds;
  }

  /**
   * Adds the records of a sound message from index `from` on, without repeats, and returns their indexes.
   * The buffer has stored the message at `atMs`. In a stream, the message has the number `sequence`.
   */
  addNew(
    batch: BatchBuilder,
    message: Uint8Array,
    from: number,
    atMs: number,
    sequence: number = 0,
  ): number[] {
    const reader = new FieldReader(message), indexes: number[] = [];
    const withIds = this.#addsIds ? new BatchView(message) : undefined;
    const { mark, after } = stampOf(message);
    const write = { mark, after, sequence };
    for (let i = 0; reader.next(recordTag); i++) {
      if (!this.#append(batch, reader, i < from, atMs, write)) continue;
      indexes.push(i);
      if (withIds) batch.add({ metadata: idMetadata(withIds.id(i)) });
      else batch.end();
    }
    return indexes;
  }

  /** Reads one record, and appends its parts unless it is settled, a repeat, or late. */
  #append(
    batch: BatchBuilder,
    reader: FieldReader,
    isSettled: boolean,
    atMs: number,
    write: WriteStamp & StoredWrite,
  ): boolean {
    const { view, valueEnd: end } = reader, { fields } = batch;
    const { mark, after } = write, fieldsBefore = fields.length;
    let once = 0, onceEnd = 0;
    let key = 0, keyEnd = 0;
    let payload = 0, payloadEnd = 0;
    let idSum = 0, content = 0;
    while (reader.pos < end) {
      const start = reader.pos;
      const tag = reader.field();
      if (tag === idTag) {
        idSum = crc32cIn(view, reader.pos, reader.valueEnd) ^ mark;
        for (const idEnd = reader.valueEnd; reader.pos < idEnd;) {
          const inner = reader.field();
          if (inner === idempotencyKeyTag) {
            ({ pos: once, valueEnd: onceEnd } = reader);
          }
          reader.skipValue(inner);
        }
        continue;
      }
      if (tag === keyTag) ({ pos: key, valueEnd: keyEnd } = reader);
      if (tag === payloadTag) ({ pos: payload, valueEnd: payloadEnd } = reader);
      if (after < Infinity) content = content + contentSum(reader, tag) | 0;
      reader.skipValue(tag);
      if (isCopied(tag)) fields.range(view, start, reader.pos);
    }
    // Settled records are remembered too, because their repeats can follow.
    const isRepeat = mark > 0 &&
      this.#written.add(view, once, onceEnd, idSum, atMs, write)?.mark === mark;
    const other = isRepeat || after === Infinity
      ? undefined
      : this.#attempts.add(view, once, onceEnd, content, atMs, write);
    const isLate = other && other.sequence > after && other.mark > mark;
    if (isSettled || isRepeat || isLate) {
      fields.length = fieldsBefore;
      return false;
    }
    batch.idempotencyKey.range(view, once, onceEnd);
    batch.key.range(view, key, keyEnd);
    batch.payload.range(view, payload, payloadEnd);
    return true;
  }
}

function isCopied(tag: number): boolean {
  return tag === typeTag || tag === metadataTag || tag === eventTimeTag ||
    tag === cellsTag;
}

function idMetadata(id: RecordId): Record<string, string> {
  return {
    "conveyor.source_id": id.sourceId,
    "conveyor.partition": `${id.partition}`,
    "conveyor.sequence": `${id.sequenceNumber}`,
  };
}
