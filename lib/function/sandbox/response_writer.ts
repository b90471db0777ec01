/** Writes a serialized ProcessBatchResponse, and checks every field that a function returned. */
import type { RecordId } from "../../../proto/messages/common.ts";
import type { TransformStatus } from "../../../proto/messages/transform.ts";
import { quote } from "../../base/errors.ts";
import {
  badField,
  isPlainObject,
  type Output,
  requireBytes,
  requireText,
  Utf8,
  ViewedRecord,
} from "./payload_views.ts";
import type { ReadRecord } from "./request_reader.ts";

export class ResponseWriter {
  readonly #fields: ReadonlySet<string> = new Set<keyof Output>([
    "json",
    "text",
    "bytes",
    "payload",
    "recordType",
    "key",
    "metadata",
    "id",
    "eventTime",
    "ingestionTime",
  ]);
  readonly #resultBytesMax: number;
  #bytes: Uint8Array = new Uint8Array(65_536);
  #pos = 0;
  // Positions in the open result.
  #resultStart = 0;
  #idEnd = 0;

  constructor(resultBytesMax: number) {
    this.#resultBytesMax = resultBytesMax;
  }

  get size(): number {
    return this.#pos;
  }

  /** Returns the response and starts the next one, which overwrites it. */
  take(): Uint8Array {
    const response = this.#bytes.subarray(0, this.#pos);
    this.#pos = 0;
    return response;
  }

  /** Opens a result before the function can change `id`. One of the next three methods ends it. */
  begin(id: RecordId): void {
    this.#resultStart = this.#open(0x12);
    this.#id(id);
    this.#idEnd = this.#pos;
  }

  /** Throws for an invalid output. The result is then still open. */
  passed(
    outputs: readonly Output[],
    origin: ViewedRecord,
    read: ReadRecord,
  ): void {
    this.#uint32(0x10);
    if (outputs.length === 0) {
      this.#uint32(2 satisfies TransformStatus.Filtered);
    } else if (outputs.length > 1) {
      this.#uint32(4 satisfies TransformStatus.Split);
    } else this.#uint32(1 satisfies TransformStatus.Success);
    for (const output of outputs) {
      this.#record(output, origin, read);
      if (this.#pos - this.#idEnd <= this.#resultBytesMax) continue;
      throw new RangeError(
        `a transform must return at most ${this.#resultBytesMax} bytes for a record`,
      );
    }
    this.#close(this.#resultStart);
  }

  failed(message: string): void {
    this.#pos = this.#idEnd;
    this.#number(0x10, 3 satisfies TransformStatus.Error);
    this.#text(0x22, message);
    this.#number(0xa8, 1); // record_at_fault
    this.#close(this.#resultStart);
  }

  notTried(): void {
    this.#number(0xa0, 1);
    this.#close(this.#resultStart);
  }

  #record(output: Output, origin: ViewedRecord, read: ReadRecord): void {
    for (const name in output) {
      if (this.#fields.has(name)) continue;
      throw new TypeError(
        `a record has no field ${
          quote(name)
        }; to change the data, return { ...record, json: data }`,
      );
    }
    const payload = ViewedRecord.payloadOf(output, origin);
    if (payload === undefined) {
      throw new TypeError(
        'a returned record must have "json", "text" or "bytes"; to keep the payload, return { ...record }',
      );
    }
    const { recordType, key, metadata, eventTime, ingestionTime } = output;
    const start = this.#open(0x1a);
    const id = output.id == null ? undefined : requireObject("id", output.id);
    this.#id(id?.sourceId ? id : read.id);
    this.#text(0x12, requireText("recordType", recordType ?? ""));
    if (typeof key === "string") this.#text(0x1a, key);
    else if (key instanceof Uint8Array) this.#delimited(0x1a, key);
    else if (key != null) {
      throw badField("key", "must be a string or a Uint8Array", key);
    }
    if (typeof payload === "string") this.#text(0x22, payload);
    else this.#delimited(0x22, payload);
    if (metadata != null) this.#metadata(requireObject("metadata", metadata));
    if (eventTime != null) this.#time(0x32, "eventTime", eventTime);
    if (ingestionTime != null) this.#time(0x3a, "ingestionTime", ingestionTime);
    read.unknownFields?.forEach((field) => this.#raw(field));
    this.#close(start);
  }

  #id(id: { readonly [name in keyof RecordId]?: unknown }): void {
    const { partition = 0, sequenceNumber = 0n, idempotencyKey: key } = id;
    if (typeof partition !== "number" || partition >>> 0 !== partition) {
      throw badField("id.partition", "must be a uint32", partition);
    }
    if (
      typeof sequenceNumber !== "bigint" ||
      BigInt.asUintN(64, sequenceNumber) !== sequenceNumber
    ) {
      const rule = "must be a bigint from 0 to 2^64 - 1";
      throw badField("id.sequenceNumber", rule, sequenceNumber);
    }
    const start = this.#open(0x0a);
    this.#text(0x0a, requireText("id.sourceId", id.sourceId));
    this.#number(0x10, partition);
    this.#bigint(0x18, sequenceNumber);
    if (key != null) {
      this.#delimited(0x22, requireBytes("id.idempotencyKey", key));
    }
    this.#close(start);
  }

  #metadata(metadata: { readonly [name: string]: unknown }): void {
    for (const name in metadata) {
      const value = metadata[name];
      if (typeof value !== "string") {
        throw badField(`metadata.${name}`, "must be a string", value);
      }
      const start = this.#open(0x2a);
      this.#text(0x0a, name);
      this.#text(0x12, value);
      this.#close(start);
    }
  }

  #time(tag: number, field: string, time: unknown): void {
    const { seconds = 0n, nanos = 0 } = time as Record<string, unknown>;
    if (
      !isPlainObject(time) ||
      typeof seconds !== "bigint" || BigInt.asIntN(64, seconds) !== seconds ||
      typeof nanos !== "number" || (nanos | 0) !== nanos
    ) throw badField(field, "must be { seconds: bigint, nanos: number }", time);
    const start = this.#open(tag);
    this.#bigint(0x08, seconds);
    if (nanos < 0) this.#bigint(0x10, BigInt(nanos));
    else this.#number(0x10, nanos);
    this.#close(start);
  }

  #text(tag: number, text: string): void {
    const { length } = text;
    if (length === 0) return;
    if (length > 65_536) return this.#delimited(tag, Utf8.encoder.encode(text));
    const start = this.#open(tag);
    const bytes = this.#reserve(3 * length);
    // Short ASCII is copied faster than the encoder is called.
    let bits = length > 48 ? 128 : 0;
    for (let i = 0; bits < 128 && i < length; i++) {
      bits |= bytes[start + i] = text.charCodeAt(i);
    }
    this.#pos += bits < 128
      ? length
      : Utf8.encoder.encodeInto(text, bytes.subarray(start)).written;
    this.#close(start);
  }

  #delimited(tag: number, value: Uint8Array): void {
    if (value.length === 0) return;
    this.#number(tag, value.length);
    this.#raw(value);
  }

  #raw(value: Uint8Array): void {
    this.#reserve(value.length).set(value, this.#pos);
    this.#pos += value.length;
  }

  #bigint(tag: number, value: bigint): void {
    const small = Number(value);
    if (small >>> 0 === small) return this.#number(tag, small);
    this.#uint32(tag);
    const bytes = this.#reserve(10);
    let rest = BigInt.asUintN(64, value);
    for (; rest > 127n; rest >>= 7n) {
      bytes[this.#pos++] = Number(rest & 127n) | 128;
    }
    bytes[this.#pos++] = Number(rest);
  }

  #number(tag: number, value: number): void {
    if (value === 0) return;
    this.#uint32(tag);
    this.#uint32(value);
  }

  #uint32(value: number): void {
    const bytes = this.#reserve(5);
    for (; value > 127; value >>>= 7) bytes[this.#pos++] = value & 127 | 128;
    bytes[this.#pos++] = value;
  }

  /** Starts a field with one byte for its length. Returns the start of its value. */
  #open(tag: number): number {
    this.#reserve(2)[this.#pos] = tag;
    return this.#pos += 2;
  }

  #close(start: number): void {
    const length = this.#pos - start;
    if (length < 128) return void (this.#bytes[start - 1] = length);
    const more = (31 - Math.clz32(length)) / 7 | 0;
    this.#reserve(more).copyWithin(start + more, start, this.#pos);
    this.#pos = start - 1;
    this.#uint32(length);
    this.#pos += length;
  }

  #reserve(size: number): Uint8Array {
    if (this.#pos + size <= this.#bytes.length) return this.#bytes;
    const grown = new Uint8Array(2 * (this.#pos + size));
    grown.set(this.#bytes);
    return this.#bytes = grown;
  }
}

export function requireObject(
  field: string,
  value: unknown,
): { readonly [name: string]: unknown } {
  if (isPlainObject(value)) return value;
  throw badField(field, "must be a plain object", value);
}
