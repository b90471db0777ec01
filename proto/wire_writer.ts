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

/** Up to this length, a loop copies ASCII faster than the encoder does. */
const shortStringMax = 48;

/** Large enough for most messages. */
const smallBytes = 128;
/** A stored message keeps its whole block in memory, so blocks are small. */
const blockBytes = 64 * smallBytes;
let block = new Uint8Array(0);
let blockUsed = 0;

/** A part of a shared block, as creating a buffer for each message costs more than writing it. */
function smallBuffer(size: number): Uint8Array {
  if (blockUsed + size > block.length) {
    block = new Uint8Array(blockBytes);
    blockUsed = 0;
  }
  return block.subarray(blockUsed, blockUsed += size);
}

/** A released message up to this size is a part of a block. */
const sharedBytesMax = blockBytes / 8;
/** A writer with a larger buffer is not kept for the next message. */
const spareBytesMax = 2 * 1024 * 1024;
let spare: WireWriter | undefined;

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
      ? smallBuffer(smallBytes)
      : new Uint8Array(capacity);
  }

  /** A writer whose buffer has grown for earlier messages. End it with `release()`. */
  static borrow(): WireWriter {
    const writer = spare ?? new WireWriter(sharedBytesMax);
    spare = undefined;
    return writer;
  }

  /** The result of a borrowed writer, which then serves the next message. */
  release(): Uint8Array {
    const written = this.finish();
    if (this.#buf.length > spareBytesMax) return written;
    this.#pos = 0;
    spare = this;
    if (written.length > sharedBytesMax) return written.slice();
    const copy = smallBuffer(written.length);
    copy.set(written);
    return copy;
  }

  uint32(value: number): this {
    this.#reserve(5);
    this.#pos = putVarint(this.#buf, this.#pos, value >>> 0);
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
    if (typeof value === "bigint") return this.int64(value);
    return this.#varint64(value >>> 0, Math.floor(value / 0x1_0000_0000));
  }

  int64(value: bigint | number): this {
    scratch.setBigInt64(0, typeof value === "bigint" ? value : BigInt(value));
    return this.#varint64(scratch.getUint32(4), scratch.getUint32(0));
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
    if (value.length <= shortStringMax && this.#ascii(value)) return this;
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
    this.#open.push(this.leaveRoom(1));
    return this;
  }

  /** Ends the innermost nested message, and writes its length before it. */
  ldelim(): this {
    const start = this.#open.pop();
    invariant(start !== undefined, "ldelim() without fork()");
    this.fillLength(start, 1);
    return this;
  }

  /** As `fork()`, for a length that will probably take `room` bytes. Returns the start of the content. */
  leaveRoom(room: number): number {
    this.#reserve(room);
    return this.#pos += room;
  }

  /** Writes the length before `start`, and returns its size. The content moves if that is not `room`. */
  fillLength(start: number, room: number): number {
    const length = this.#pos - start;
    const size = varintSize(length), more = size - room;
    if (more !== 0) {
      this.#reserve(more);
      this.#buf.copyWithin(start + more, start, this.#pos);
      this.#pos += more;
    }
    putVarint(this.#buf, start - room, length);
    return size;
  }

  /** The result, as a view of the writer's buffer. The writer must not be used again. */
  finish(): Uint8Array {
    invariant(this.#open.length === 0, "finish() inside a nested message");
    return this.#buf.subarray(0, this.#pos);
  }

  /** Writes a short string into reserved room, or returns false if it is not ASCII. */
  #ascii(value: string): boolean {
    const buf = this.#buf;
    let pos = this.#pos;
    buf[pos++] = value.length;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code > 127) return false;
      buf[pos++] = code;
    }
    this.#pos = pos;
    return true;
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
    if (needed > this.#buf.length) this.#grow(needed);
  }

  #grow(needed: number): void {
    // Adds some reserve. Otherwise, closing the messages around one large field would double the
    // buffer.
    const grown = new Uint8Array(Math.max(needed + 64, this.#buf.length * 2));
    grown.set(this.#buf.subarray(0, this.#pos));
    this.#buf = grown;
  }
}

/** Writes an unsigned 32-bit integer at `pos`, and returns its end. */
function putVarint(buf: Uint8Array, pos: number, value: number): number {
  while (value > 127) {
    buf[pos++] = value & 127 | 128;
    value >>>= 7;
  }
  buf[pos] = value;
  return pos + 1;
}
