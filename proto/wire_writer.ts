// Pure: no I/O, no clock, no randomness.
/** Writes the protobuf wire format into a growing buffer. */
import { varintSize } from "./field_reader.ts";
import { invariant } from "../lib/base/invariant.ts";

const encoder = new TextEncoder();
const scratch = new DataView(new ArrayBuffer(8));
const eightBytes = new Uint8Array(scratch.buffer);
const fourBytes = eightBytes.subarray(0, 4);

/** Longer strings are encoded separately, to avoid reserving three bytes for each character. */
const inPlaceStringMax = 1024;

/** Large enough for most messages. */
const smallBytes = 128;
/** A stored message keeps its whole block in memory, so blocks are small. */
const blockBytes = 64 * smallBytes;
let block = new Uint8Array(0);
let blockUsed = 0;

/** A part of a shared block, as creating a buffer for each message costs more than writing it. */
function smallBuffer(): Uint8Array {
  if (blockUsed === block.length) {
    block = new Uint8Array(blockBytes);
    blockUsed = 0;
  }
  return block.subarray(blockUsed, blockUsed += smallBytes);
}

/**
 * Appends items to a growing buffer. For a nested message, call `fork()`, write its fields, and
 * call `ldelim()`. The caller must check the range of values.
 */
export class WireWriter {
  #buf: Uint8Array;
  #pos = 0;
  /** Starts of the nested messages that are open now. */
  readonly #open: number[] = [];

  /** With a known `capacity`, the buffer is allocated only once. */
  constructor(capacity?: number) {
    this.#buf = capacity === undefined
      ? smallBuffer()
      : new Uint8Array(capacity);
  }

  uint32(value: number): this {
    this.#reserve(5);
    let rest = value >>> 0;
    while (rest > 127) {
      this.#buf[this.#pos++] = rest & 127 | 128;
      rest >>>= 7;
    }
    this.#buf[this.#pos++] = rest;
    return this;
  }

  /** Negative values take 10 bytes, as protobuf prescribes. */
  int32(value: number): this {
    return value < 0
      ? this.#varint64(value >>> 0, 0xffff_ffff)
      : this.uint32(value);
  }

  uint64(value: bigint | number): this {
    const exact = typeof value === "bigint"
      ? BigInt.asUintN(64, value) === value
      : value >= 0 && Number.isSafeInteger(value);
    if (!exact) invariant(false, `${value} is no uint64`); // text is slow
    if (typeof value === "bigint") {
      return this.#varint64(Number(value & 0xffff_ffffn), Number(value >> 32n));
    }
    return this.#varint64(value >>> 0, Math.floor(value / 0x1_0000_0000));
  }

  int64(value: bigint | number): this {
    return this.uint64(BigInt.asUintN(64, BigInt(value)));
  }

  bool(value: boolean): this {
    return this.uint32(value ? 1 : 0);
  }

  fixed32(value: number): this {
    scratch.setUint32(0, value, true);
    return this.raw(fourBytes);
  }

  float(value: number): this {
    scratch.setFloat32(0, value, true);
    return this.raw(fourBytes);
  }

  double(value: number): this {
    scratch.setFloat64(0, value, true);
    return this.raw(eightBytes);
  }

  /** A string with its length. Unpaired surrogates become U+FFFD. */
  string(value: string): this {
    if (value.length > inPlaceStringMax) {
      return this.bytes(encoder.encode(value));
    }
    this.#reserve(5 + 3 * value.length);
    this.fork();
    this.#pos += encoder.encodeInto(value, this.#buf.subarray(this.#pos))
      .written;
    return this.ldelim();
  }

  /** Bytes with their length. */
  bytes(value: Uint8Array): this {
    return this.uint32(value.length).raw(value);
  }

  /** Fields that are already encoded, with their tags. */
  raw(value: Uint8Array): this {
    this.#reserve(value.length);
    this.#buf.set(value, this.#pos);
    this.#pos += value.length;
    return this;
  }

  /** Starts a nested message. Everything up to its `ldelim()` is its content. */
  fork(): this {
    this.#reserve(1);
    this.#open.push(++this.#pos);
    return this;
  }

  /** Ends the innermost nested message, and writes its length before it. */
  ldelim(): this {
    const start = this.#open.pop();
    invariant(start !== undefined, "ldelim() without fork()");
    const length = this.#pos - start;
    const more = varintSize(length) - 1;
    if (more > 0) {
      this.#reserve(more);
      this.#buf.copyWithin(start + more, start, this.#pos);
    }
    this.#pos = start - 1;
    this.uint32(length);
    this.#pos += length;
    return this;
  }

  /** The result, as a view of the writer's buffer. The writer must not be used again. */
  finish(): Uint8Array {
    invariant(this.#open.length === 0, "finish() inside a nested message");
    return this.#buf.subarray(0, this.#pos);
  }

  #varint64(low: number, high: number): this {
    if (high === 0) return this.uint32(low);
    this.#reserve(10);
    while (high > 0 || low > 127) {
      this.#buf[this.#pos++] = low & 127 | 128;
      low = (low >>> 7 | high << 25) >>> 0;
      high >>>= 7;
    }
    this.#buf[this.#pos++] = low;
    return this;
  }

  #reserve(size: number): void {
    const needed = this.#pos + size;
    if (needed <= this.#buf.length) return;
    // Adds some reserve. Otherwise, closing the messages around one large field would double the
    // buffer.
    const grown = new Uint8Array(Math.max(needed + 64, this.#buf.length * 2));
    grown.set(this.#buf.subarray(0, this.#pos));
    this.#buf = grown;
  }
}
