// Pure: no I/O, no clock, no randomness.
/**
 * Checks nested messages without decoding them. Records are forwarded as they are, so every
 * protobuf implementation must be able to read them: a single bad record would make a service
 * refuse its whole batch. Each check reads the value of the current field.
 */
import type { FieldReader } from "./field_reader.ts";
import { WireError } from "./wire.ts";

/** The contents of a field: its wire type, `text` for a string, or the shape of its message. */
type Content = number | Shape;

/** The fields of a message by number. Number 0 is not used. */
type Shape = readonly [0, ...Content[]];

const varint = 0;
const delimited = 2;
const text = 8;

const timestampShape: Shape = [0, varint, varint];
const stringEntryShape: Shape = [0, text, text];
const bytesEntryShape: Shape = [0, delimited, delimited];
const batchStatsShape: Shape = [0, varint, varint, varint, varint];
const watermarkShape: Shape = [0, text, varint, varint, timestampShape];

/** conveyor.common.Watermark */
export function checkWatermark(reader: FieldReader): void {
  checkShape(reader, watermarkShape);
}

/** An entry of a map<string, bytes>. Its key is not checked for UTF-8. */
export function checkBytesEntry(reader: FieldReader): void {
  checkShape(reader, bytesEntryShape);
}

/** conveyor.lookup.BatchStats */
export function checkBatchStats(reader: FieldReader): void {
  checkShape(reader, batchStatsShape);
}

/** google.protobuf.Timestamp */
export function checkTimestamp(reader: FieldReader): void {
  checkShape(reader, timestampShape);
}

/** An entry of a map<string, string> */
export function checkStringEntry(reader: FieldReader): void {
  checkShape(reader, stringEntryShape);
}

function checkShape(reader: FieldReader, shape: Shape): void {
  const outer = reader.end;
  const end = reader.end = reader.valueEnd;
  while (reader.pos < end) {
    const start = reader.pos;
    const tag = reader.field();
    const content = tag >>> 3 < shape.length ? shape[tag >>> 3]! : tag & 7;
    if (content === (tag & 7)) reader.skipValue(tag);
    else if ((tag & 7) !== delimited || content === varint) {
      throw new WireError("wrong_wire_type", start);
    } else if (content === text) reader.skipText();
    else checkShape(reader, content as Shape);
  }
  reader.end = outer;
}
