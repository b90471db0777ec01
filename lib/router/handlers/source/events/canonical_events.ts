/**
 * A PushEventsRequest is canonical if it is valid, and our codec would write it with the same bytes. Protobuf libraries
 * nearly always write that form, and records can copy its fields.
 *
 * For example, the event `1a 01 6b 22 01 78` has the key "k" and the payload "x". It is not canonical with the payload
 * first, with a second key, with the empty type `12 00`, or with `81 00` for the length 1.
 */
import { bytesEqual } from "../../../../../proto/field_reader.ts";
import { enter } from "../../../../../proto/message_codec.ts";
import { decodeUtf8 } from "../../../../../proto/utf8.ts";
import { WireError, WireReader } from "../../../../../proto/wire.ts";
import { viewOf } from "../../../../core/records/byte_writer.ts";

/** Metadata keys of a pushed event that are compared in place. With more, the codec looks for repeats. */
const comparedEntriesMax = 32;

export const requestTags = { sourceId: 0x0a, event: 0x12 } as const;
/** From `recordType` to `eventTime`, a Record has the same tags. */
export const eventTags = {
  idempotencyKey: 0x0a,
  recordType: 0x12,
  key: 0x1a,
  payload: 0x22,
  metadata: 0x2a,
  eventTime: 0x32,
  text: 0x3a,
} as const;
const entryTags = { key: 0x0a, value: 0x12 } as const;
const timeTags = { seconds: 0x08, nanos: 0x10 } as const;

/** Where the metadata keys of the current event begin. */
const keyStarts = new Uint32Array(comparedEntriesMax);

/** The source id of a canonical request. Undefined for all others, and in rare cases that would take long to prove. */
export function canonicalSource(message: Uint8Array): string | undefined {
  try {
    return new CanonicalReader(message).request();
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

/** Each method for a field returns true if that field is canonical, and has then moved behind it. */
class CanonicalReader {
  readonly #reader: WireReader;
  readonly #view: DataView;

  constructor(message: Uint8Array) {
    this.#reader = new WireReader(message);
    this.#view = viewOf(message);
  }

  request(): string | undefined {
    const reader = this.#reader;
    if (!this.#takes(requestTags.sourceId)) return undefined;
    const sourceId = reader.string();
    while (this.#takes(requestTags.event)) {
      const outer = enter(reader);
      if (!this.#event()) return undefined;
      reader.end = outer;
    }
    return reader.pos === reader.end ? sourceId : undefined;
  }

  #event(): boolean {
    const reader = this.#reader, eventEnd = reader.end;
    let lastTag = 0, entries = 0, hasPayload = false;
    while (reader.pos < eventEnd) {
      const tag = reader.buf[reader.pos++]!;
      const end = this.#valueEnd();
      const isRepeat = tag === lastTag && tag !== eventTags.metadata;
      if (end <= reader.pos || tag < lastTag || isRepeat) return false;
      reader.end = end;
      switch (tag) {
        case eventTags.payload:
          hasPayload = true;
          break;
        case eventTags.metadata:
          if (!this.#entry(entries++)) return false;
          break;
        case eventTags.eventTime:
          if (!this.#time()) return false;
          break;
        case eventTags.idempotencyKey:
        case eventTags.recordType:
        case eventTags.key:
        case eventTags.text:
          if (hasPayload || !this.#text(end)) return false;
          break;
        default:
          return false;
      }
      lastTag = tag;
      reader.pos = end;
      reader.end = eventEnd;
    }
    return true;
  }

  #entry(index: number): boolean {
    const reader = this.#reader;
    if (index === comparedEntriesMax || !this.#takes(entryTags.key)) {
      return false;
    }
    const start = keyStarts[index] = reader.pos;
    const end = this.#valueEnd();
    // The codec keeps entries in an object, which puts the keys that are numbers first.
    if (isDigit(reader.buf[reader.pos]!) || !this.#text(end)) return false;
    for (let i = 0; i < index; i++) {
      if (bytesEqual(this.#view, keyStarts[i]!, start, end - start)) {
        return false;
      }
    }
    return this.#takes(entryTags.value) && this.#valueEnd() === reader.end &&
      this.#text(reader.end);
  }

  #time(): boolean {
    const reader = this.#reader;
    if (this.#takes(timeTags.seconds) && !this.#number()) return false;
    const areNanosFit = !this.#takes(timeTags.nanos) ||
      this.#number() && reader.high === 0 && reader.low < 2 ** 31;
    return areNanosFit && reader.pos === reader.end;
  }

  /** A varint ends with the byte 0 if it is 0, or longer than it must be. */
  #number(): boolean {
    const reader = this.#reader;
    reader.varint();
    return reader.buf[reader.pos - 1] !== 0;
  }

  #text(end: number): boolean {
    if (end < 0) return false;
    const { buf, pos: start } = this.#reader, view = this.#view;
    let bits = 0, at = start;
    for (; at + 4 <= end; at += 4) bits |= view.getInt32(at, true);
    for (; at < end; at++) bits |= buf[at]!;
    this.#reader.pos = end;
    const isAscii = (bits & 0x8080_8080) === 0;
    return isAscii || decodeUtf8(buf, start, end) !== undefined;
  }

  /** Reads a length. Returns the end of its value, or -1 if the length has more bytes than it needs. */
  #valueEnd(): number {
    const reader = this.#reader, start = reader.pos;
    const end = reader.delimited();
    const isPadded = reader.pos > start + 1 && reader.buf[reader.pos - 1] === 0;
    return isPadded ? -1 : end;
  }

  #takes(tag: number): boolean {
    const reader = this.#reader;
    const isNext = reader.pos < reader.end && reader.buf[reader.pos] === tag;
    if (isNext) reader.pos++;
    return isNext;
  }
}

function isDigit(byte: number): boolean {
  return byte >= 0x30 && byte <= 0x39;
}
