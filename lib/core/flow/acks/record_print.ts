// Pure: no I/O, no clock, no randomness.
/** Recognises a record that its source sends again under a new number. */
import { FieldReader } from "../../../../proto/field_reader.ts";

/** Record.id, Record.ingestion_time and RecordId.idempotency_key */
const idTag = 0x0a;
const ingestionTimeTag = 0x3a;
const idempotencyKeyTag = 0x22;

/** The two halves of the running hash. */
let low = 0;
let high = 0;

interface Serialized {
  readonly bytes: Uint8Array;
  readonly starts: ArrayLike<number>;
  readonly ends: ArrayLike<number>;
}

export function printsOf(records: Serialized, count: number): number[] {
  const reader = new FieldReader(records.bytes);
  return Array.from({ length: count }, (_, at) => printOf(records, at, reader));
}

/** 48 bits from the idempotency key and the content of a record. They are stored, so the hash must not change. */
export function printOf(
  { bytes, starts, ends }: Serialized,
  place: number,
  reader: FieldReader = new FieldReader(bytes),
): number {
  low = 0x2545_f491;
  high = 0x5851_f42d;
  for (reader.pos = starts[place]!; reader.pos < ends[place]!;) {
    const tag = reader.field();
    if (tag === idTag) addId(reader);
    else if (tag === ingestionTimeTag) reader.skipValue(tag);
    else addValue(reader, tag);
  }
  addWord(low ^ high >>> 7);
  return (high >>> 16) * 2 ** 32 + (low >>> 0);
}

function addId(reader: FieldReader): void {
  for (const end = reader.valueEnd; reader.pos < end;) {
    const tag = reader.field();
    if (tag === idempotencyKeyTag) addValue(reader, tag);
    else reader.skipValue(tag);
  }
}

function addValue(reader: FieldReader, tag: number): void {
  const { view } = reader;
  let at = reader.pos;
  reader.skipValue(tag);
  const end = reader.pos;
  addWord(tag << 24 ^ end - at);
  for (; at + 4 <= end; at += 4) addWord(view.getInt32(at, true));
  for (; at < end; at++) addWord(view.getUint8(at));
}

function addWord(word: number): void {
  low = Math.imul(low ^ word, 0x9e37_79b1);
  low ^= low >>> 15;
  high = Math.imul(high ^ low, 0x85eb_ca77);
  high ^= high >>> 13;
}
