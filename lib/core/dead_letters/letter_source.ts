// Pure: no I/O, no clock, no randomness.
/**
 * Stores what a replay needs beside the record of a dead letter: its first error, the source's checksum, the stages
 * that have the record, the sinks that may get it, and then the source's record. They are the last fields of the
 * stored record, with numbers that protobuf reserves, so no Record can ever have them.
 * A stored dead letter can lack each of these fields.
 */
import { FieldReader } from "../../../proto/field_reader.ts";
import { WireError } from "../../../proto/wire.ts";
import { WireWriter } from "../../../proto/wire_writer.ts";
import type { FailedRecord } from "../flow/ports.ts";

/** The records of a dead letter. */
export type LetterRecords = Pick<
  FailedRecord,
  "record" | "sourceRecord" | "sentTo" | "onlySinks" | "checksum" | "firstError"
>;

const onlySinksTag = 19_990 << 3 | 2;
/** It comes first, because a reader that lacks it takes all fields up to it for the record. */
const firstErrorTag = 19_996 << 3 | 2;
const checksumTag = 19_997 << 3 | 5;
const sentToTag = 19_998 << 3 | 2;
const sourceTag = 19_999 << 3 | 2;
const decoder = new TextDecoder();

/** The bytes to store. */
export function joinRecords(
  { record, sourceRecord, sentTo, onlySinks, checksum, firstError }:
    LetterRecords,
): Uint8Array {
  if (
    (sourceRecord ?? sentTo ?? onlySinks ?? checksum ?? firstError) ===
    undefined
  ) {
    return record;
  }
  const bytes = record.length + (sourceRecord?.length ?? 0);
  const writer = new WireWriter(bytes + 24).raw(record);
  if (firstError) writer.uint32(firstErrorTag).string(firstError);
  if (checksum) writer.uint32(checksumTag).fixed32(checksum);
  for (const id of sentTo ?? []) writer.uint32(sentToTag).string(id);
  for (const id of onlySinks ?? []) writer.uint32(onlySinksTag).string(id);
  if (sourceRecord) writer.uint32(sourceTag).bytes(sourceRecord);
  return writer.finish();
}

/** The records in stored bytes. They share no memory, as a replay frees its record. */
export function splitRecords(stored: Uint8Array): LetterRecords {
  const reader = new FieldReader(stored);
  const sentTo: string[] = [];
  const onlySinks: string[] = [];
  let sourceRecord: Uint8Array | undefined;
  let checksum: number | undefined;
  let firstError: string | undefined;
  let end = 0;
  try {
    while (reader.pos < reader.end) {
      const tag = reader.field();
      if (tag === sourceTag && reader.valueEnd === reader.end) {
        sourceRecord = new Uint8Array(stored.subarray(reader.pos));
        break;
      }
      const start = reader.pos;
      reader.skipValue(tag);
      if (tag === sentToTag || tag === onlySinksTag) {
        const ids = tag === sentToTag ? sentTo : onlySinks;
        ids.push(decoder.decode(stored.subarray(start, reader.pos)));
      } else if (tag === firstErrorTag) {
        firstError = decoder.decode(stored.subarray(start, reader.pos));
      } else if (tag === checksumTag) {
        checksum = reader.view.getUint32(start, true);
      } else {
        end = reader.pos;
        checksum = undefined;
        firstError = undefined;
        sentTo.length = 0;
        onlySinks.length = 0;
      }
    }
  } catch (error) {
    // The replay reports a malformed record.
    if (!(error instanceof WireError)) throw error;
    return { record: stored };
  }
  return {
    record: stored.subarray(0, end),
    ...sourceRecord && { sourceRecord },
    ...sentTo.length > 0 && { sentTo },
    ...onlySinks.length > 0 && { onlySinks },
    ...checksum && { checksum },
    ...firstError && { firstError },
  };
}
