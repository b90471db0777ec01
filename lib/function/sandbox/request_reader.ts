/** Reads a serialized ProcessBatchRequest. The router has checked its bytes already. */
import type { Record, RecordId } from "../../../proto/messages/common.ts";
import type { Timestamp } from "../../../proto/messages/google.ts";
import { defineField, Utf8 } from "./payload_views.ts";

/** A record, with the serialized fields that this version does not know. */
export interface ReadRecord extends Record {
  id: RecordId;
  unknownFields: Uint8Array[] | undefined;
}

export class RequestReader {
  readonly config: Record["metadata"] = {};
  /** For each record, the position of its length. */
  readonly starts: number[] = [];
  readonly #bytes: Uint8Array;
  readonly #buffer: ArrayBufferLike;
  readonly #empty: Uint8Array = new Uint8Array(0);
  /** Short ASCII texts by their hash. Most names and types repeat in a batch. */
  readonly #texts: string[] = new Array(256).fill("");
  #pos = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#buffer = bytes.buffer;
    while (this.#pos < bytes.length) {
      const tag = this.#uint32();
      if (tag === 0x12) this.#batch();
      else if (tag === 0x1a) this.#entry(this.config);
      else this.#skip(tag);
    }
  }

  /** Decodes the record at one of `starts`. */
  record(start: number): ReadRecord {
    const record: ReadRecord = {
      id: {
        sourceId: "",
        partition: 0,
        sequenceNumber: 0n,
        idempotencyKey: this.#empty,
      },
      recordType: "",
      key: this.#empty,
      payload: this.#empty,
      metadata: {},
      eventTime: undefined,
      ingestionTime: undefined,
      unknownFields: undefined,
    };
    this.#pos = start;
    for (const end = this.#end(); this.#pos < end;) {
      const from = this.#pos;
      const tag = this.#uint32();
      if (tag === 0x0a) this.#id(record.id);
      else if (tag === 0x12) record.recordType = this.#text();
      else if (tag === 0x1a) record.key = this.#upTo(this.#end());
      else if (tag === 0x22) record.payload = this.#upTo(this.#end());
      else if (tag === 0x2a) this.#entry(record.metadata);
      else if (tag === 0x32) record.eventTime = this.#time(record.eventTime);
      else if (tag === 0x3a) {
        record.ingestionTime = this.#time(record.ingestionTime);
      } else {
        this.#skip(tag);
        record.unknownFields ??= [];
        record.unknownFields.push(this.#bytes.subarray(from, this.#pos));
      }
    }
    return record;
  }

  #batch(): void {
    for (const end = this.#end(); this.#pos < end;) {
      const tag = this.#uint32();
      if (tag === 0x12) this.starts.push(this.#pos);
      this.#skip(tag);
    }
  }

  #id(id: RecordId): void {
    for (const end = this.#end(); this.#pos < end;) {
      const tag = this.#uint32();
      if (tag === 0x0a) id.sourceId = this.#text();
      else if (tag === 0x10) id.partition = this.#uint32();
      else if (tag === 0x18) id.sequenceNumber = this.#uint64();
      else if (tag === 0x22) id.idempotencyKey = this.#upTo(this.#end());
      else this.#skip(tag);
    }
  }

  #time(time: Timestamp = { seconds: 0n, nanos: 0 }): Timestamp {
    for (const end = this.#end(); this.#pos < end;) {
      const tag = this.#uint32();
      if (tag === 0x08) time.seconds = BigInt.asIntN(64, this.#uint64());
      else if (tag === 0x10) time.nanos = this.#uint32() | 0;
      else this.#skip(tag);
    }
    return time;
  }

  #entry(map: Record["metadata"]): void {
    let name = "";
    let value = "";
    for (const end = this.#end(); this.#pos < end;) {
      const tag = this.#uint32();
      if (tag === 0x0a) name = this.#text();
      else if (tag === 0x12) value = this.#text();
      else this.#skip(tag);
    }
    if (name === "__proto__") defineField(map, name, value);
    else map[name] = value;
  }

  #text(): string {
    const bytes = this.#bytes;
    const end = this.#end();
    const start = this.#pos;
    const length = end - start;
    if (length > 32) return Utf8.decoder.decode(this.#upTo(end));
    let hash = 0;
    for (let i = start; i < end; i++) hash = hash * 31 + bytes[i]! & 255;
    const known = this.#texts[hash]!;
    let isKnown = known.length === length;
    for (let i = 0; isKnown && i < length; i++) {
      isKnown = known.charCodeAt(i) === bytes[start + i];
    }
    if (isKnown) {
      this.#pos = end;
      return known;
    }
    const text = Utf8.decoder.decode(this.#upTo(end));
    if (text.length === length) this.#texts[hash] = text;
    return text;
  }

  #upTo(end: number): Uint8Array {
    const start = this.#pos;
    this.#pos = end;
    const offset = this.#bytes.byteOffset + start;
    return new Uint8Array(this.#buffer, offset, end - start);
  }

  /** Reads a length, and returns the end of its value. */
  #end(): number {
    return this.#uint32() + this.#pos;
  }

  #uint32(): number {
    let value = 0;
    for (let shift = 0;; shift += 7) {
      const byte = this.#bytes[this.#pos++]!;
      if (shift < 32) value |= (byte & 127) << shift;
      if ((byte & 128) === 0) return value >>> 0;
    }
  }

  #uint64(): bigint {
    const start = this.#pos;
    const low = this.#uint32();
    if (this.#pos - start < 5 || this.#bytes[start + 4]! < 16) {
      return BigInt(low);
    }
    let value = 0n;
    for (let i = this.#pos - 1; i >= start; i--) {
      value = value << 7n | BigInt(this.#bytes[i]! & 127);
    }
    return value;
  }

  #skip(tag: number): void {
    const wireType = tag & 7;
    if (wireType === 0) this.#uint32();
    else if (wireType === 1) this.#pos += 8;
    else if (wireType === 2) this.#pos = this.#end();
    else if (wireType === 5) this.#pos += 4;
    else if (wireType === 3) {
      for (let inner; (inner = this.#uint32()) !== tag + 1;) this.#skip(inner);
    }
  }
}
