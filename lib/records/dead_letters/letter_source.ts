// Pure: no I/O, no clock, no randomness.
/**
 * Stores the source's record with a dead letter whose record was changed on its way. It is the last
 * field of the stored record, with a number that protobuf reserves, so no Record can ever have it.
 * A stored dead letter can lack that field.
 */
import { FieldReader } from "../../../proto/field_reader.ts";
import { WireError } from "../../../proto/wire.ts";
import { WireWriter } from "../../../proto/wire_writer.ts";
import type { FailedRecord } from "../flow/ports.ts";

/** The records of a dead letter. */
export type LetterRecords = Pick<FailedRecord, "record" | "sourceRecord">;

const sourceTag = 19_999 << 3 | 2;

/** The bytes to store. */
export function joinRecords(
  { record, sourceRecord }: LetterRecords,
): Uint8Array {
  if (sourceRecord === undefined) return record;
  return new WireWriter(record.length + sourceRecord.length + 16).raw(record)
    .uint32(sourceTag).bytes(sourceRecord).finish();
}

/** The records in stored bytes. They share no memory, as a replay frees its record. */
export function splitRecords(stored: Uint8Array): LetterRecords {
  const reader = new FieldReader(stored);
  try {
    while (reader.pos < reader.end) {
      const start = reader.pos;
      const tag = reader.field();
      if (tag === sourceTag && reader.valueEnd === reader.end) {
        return {
          record: stored.subarray(0, start),
          sourceRecord: new Uint8Array(stored.subarray(reader.pos)),
        };
      }
      reader.skipValue(tag);
    }
  } catch (error) {
    // The replay reports a malformed record.
    if (!(error instanceof WireError)) throw error;
  }
  return { record: stored };
}
