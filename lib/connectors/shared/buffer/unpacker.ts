/** Turns the messages of one read into records of the buffer's reader. It makes no object for a record. */
import { FieldReader } from "../../../../proto/field_reader.ts";
import type { RecordId } from "../../../../proto/messages/common.ts";
import { crc32cIn } from "../../../base/crc32c.ts";
import { namesAttempt } from "../../../base/retry_digest.ts";
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import type { BufferOptions } from "../contract/definition.ts";
import { bufferRepeatKeys } from "./limits.ts";
import { hasWriteMark, idTag, markTag, recordTag } from "./messages.ts";
import { RecentKeys } from "./recent_keys.ts";

/** The fields of a Record. The reader gives a record a new id and a new ingestion time. */
const typeTag = 0x12;
const keyTag = 0x1a;
const payloadTag = 0x22;
const metadataTag = 0x2a;
const eventTimeTag = 0x32;
const cellsTag = 0xa2;
/** RecordId.idempotency_key */
const idempotencyKeyTag = 0x22;
/** The name in an entry of the metadata. */
const nameTag = 0x0a;

export class Unpacker {
  readonly #recent: RecentKeys;
  readonly #addsIds: boolean;

  constructor({ partitions, id_metadata: addsIds }: BufferOptions) {
    this.#recent = new RecentKeys(bufferRepeatKeys / partitions);
    this.#addsIds = addsIds;
  }

  /**
   * Adds the records of a sound message from index `from` on, without repeats, and returns their indexes.
   * The buffer has stored the message at `atMs`.
   */
  addNew(
    batch: BatchBuilder,
    message: Uint8Array,
    from: number,
    atMs: number,
  ): number[] {
    const reader = new FieldReader(message), indexes: number[] = [];
    const withIds = this.#addsIds ? new BatchView(message) : undefined;
    const mark = message[0] === markTag
      ? crc32cIn(reader.view, 0, 2 + message[1]!)
      : 0;
    const isOfWrite = hasWriteMark(message);
    for (let i = 0; reader.next(recordTag); i++) {
      // The repeat of a write has the same bytes. Other records of that write differ at least in their numbers.
      const seed = isOfWrite
        ? mark + crc32cIn(reader.view, reader.pos, reader.valueEnd)
        : mark;
      if (!this.#append(batch, reader, i < from, atMs, seed, isOfWrite)) {
        continue;
      }
      indexes.push(i);
      if (withIds) batch.add({ metadata: idMetadata(withIds.id(i)) });
      else batch.end();
    }
    return indexes;
  }

  /** Reads one record, and appends its parts unless it is settled or a repeat. With `isWhole`, `seed` covers its content. */
  #append(
    batch: BatchBuilder,
    reader: FieldReader,
    isSettled: boolean,
    atMs: number,
    seed: number,
    isWhole: boolean,
  ): boolean {
    const { view, valueEnd: end } = reader, { fields } = batch;
    const fieldsBefore = fields.length;
    let once = 0, onceEnd = 0;
    let key = 0, keyEnd = 0;
    let payload = 0, payloadEnd = 0;
    // A sum does not depend on the order of the metadata. With another mark, a record is no repeat.
    let checksum = seed | 0;
    while (reader.pos < end) {
      const start = reader.pos;
      const tag = reader.field();
      if (tag === idTag) {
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
      if (!isWhole && isContent(reader, tag)) {
        checksum = checksum + crc32cIn(view, start, reader.valueEnd) | 0;
      }
      reader.skipValue(tag);
      if (isCopied(tag)) fields.range(view, start, reader.pos);
    }
    // Settled records are remembered too, because their repeats can follow.
    if (
      this.#recent.isRepeat(view, once, onceEnd, checksum, atMs) || isSettled
    ) {
      fields.length = fieldsBefore;
      return false;
    }
    batch.idempotencyKey.range(view, once, onceEnd);
    batch.key.range(view, key, keyEnd);
    batch.payload.range(view, payload, payloadEnd);
    return true;
  }
}

/** True if a repeat has the same value in the field that `reader` has just begun. Some sources set a new event time. */
function isContent({ buf, pos, valueEnd }: FieldReader, tag: number): boolean {
  if (tag !== metadataTag) {
    return (tag === payloadTag || tag === typeTag || tag === keyTag) &&
      pos < valueEnd;
  }
  // The names of an attempt are short, so one byte has their length.
  return buf[pos] !== nameTag ||
    !namesAttempt(buf, pos + 2, pos + 2 + buf[pos + 1]!);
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
