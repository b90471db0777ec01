/**
 * Adds the time at which a node accepted a record. The field is written after the bytes of the
 * record when a request is built, so the batch is not copied for it.
 */
import type { BadTexts } from "./bad_texts.ts";
import { FieldReader } from "./field_reader.ts";
import type { RecordView } from "./record_view.ts";
import { WireWriter } from "./wire_writer.ts";

/** Record.ingestion_time */
const timeTag = 0x3a;

/**
 * Gives all records of `view` this time, in place of an earlier one. That can change the order of
 * the fields in the buffer. Records in `badTexts` were not read to their end, so they keep theirs.
 */
export function setIngestionTime(
  view: RecordView,
  nowMs: number,
  badTexts?: BadTexts,
): void {
  const seconds = Math.floor(nowMs / 1_000);
  const nanos = Math.floor(nowMs - seconds * 1_000) * 1_000_000;
  view.tail = new WireWriter().uint32(timeTag).fork().uint32(0x08)
    .int64(seconds).uint32(0x10).uint32(nanos).ldelim().finish();
  if (!view.hasIngestionTime) return;
  view.hasIngestionTime = view.packed = false;
  const reader = new FieldReader(view.bytes);
  for (let i = 0; i < view.count; i++) {
    if (badTexts?.has(i)) continue;
    reader.pos = view.starts[i]!;
    reader.end = view.ends[i]!;
    view.ends[i] = moveTimesToEnd(reader);
  }
}

/** Moves the times of a record behind its other fields, so that the batch stays valid. Returns their start. */
function moveTimesToEnd(reader: FieldReader): number {
  const { buf, end } = reader;
  let kept = reader.pos;
  let times: Uint8Array[] | undefined;
  while (reader.pos < end) {
    const start = reader.pos;
    const tag = reader.field();
    reader.skipValue(tag);
    if (tag !== timeTag) {
      if (times) buf.copyWithin(kept, start, reader.pos);
      kept += reader.pos - start;
    } else if (times || reader.pos < end) {
      (times ??= []).push(Uint8Array.from(buf.subarray(start, reader.pos)));
    }
  }
  if (times === undefined) return kept;
  let pos = kept;
  for (const time of times) {
    buf.set(time, pos);
    pos += time.length;
  }
  return kept;
}
