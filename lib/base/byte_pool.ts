/**
 * Reuses the memory of large messages. The runtime fills each new buffer with zeros, and the system
 * maps its pages one by one. Both cost more than copying a message into it.
 *
 * Memory moves to a new ArrayBuffer when it returns to the pool. So a late reader finds an empty
 * view, never the bytes of another message.
 */
import { pooledBytesMin, spareSlackShare } from "./limits.ts";

/** Free buffers that are kept for reuse, and their bytes. Above this, the oldest are freed. */
export const pooledBuffersMax = 64;
export const pooledBytesMax = 4 * 1024 * 1024;
/** A reused buffer is larger than its message by at most this share. */
const pooledSlackShare = 0.25;

/** Bytes that gRPC puts before a message: a flag for compression, and four with the length. */
export const prefixBytes = 5;

/** A buffer of the pool that is in use. */
interface Use {
  /** Range of the message in the buffer. */
  readonly start: number;
  readonly end: number;
  /** Number of sockets that may still read the message. */
  loans: number;
}

const uses: WeakMap<ArrayBufferLike, Use> = new WeakMap();
/** Free buffers. The last one is the most likely to be in the processor's cache. */
const free: ArrayBuffer[] = [];
let freeBytes = 0;
/** One buffer that is too large for the pool. */
let spare: ArrayBuffer | undefined;

/** Returns bytes with any content. The caller must overwrite all of them. */
export function takeBytes(length: number): Uint8Array {
  return take(0, length);
}

/** As `takeBytes`, for a message that may be too large for the pool, and that no code of users sees. */
export function takeSpare(length: number): Uint8Array {
  if (length <= pooledBytesMax) return takeBytes(length);
  if (spare && spare.byteLength < length) freeSpare();
  // The next message may be a little larger.
  const buffer = spare ??
    new ArrayBuffer(Math.ceil(length * (1 + spareSlackShare)));
  spare = undefined;
  uses.set(buffer, { start: 0, end: length, loans: 0 });
  return new Uint8Array(buffer, 0, length);
}

/** As `keepBuffer`, but a large buffer waits for `takeSpare`. The caller must see to `freeSpare`. */
export function keepSpare(buffer: ArrayBuffer): void {
  if (buffer.byteLength <= pooledBytesMax) return keepBuffer(buffer);
  freeSpare();
  spare = buffer.transfer();
}

export function freeSpare(): void {
  spare?.transfer(0);
  spare = undefined;
}

/** As `takeBytes`, for a message to send. A large one has room for gRPC's prefix before it. */
export function takeMessage(length: number): Uint8Array {
  return take(prefixBytes, length);
}

/**
 * Returns a message to the pool, with or without its prefix. If it is lent, it is left to the
 * garbage collector. Returns false if the buffer is not from the pool.
 */
export function returnBytes(bytes: Uint8Array): boolean {
  const use = uses.get(bytes.buffer);
  if (use === undefined) return false;
  const { byteOffset, length } = bytes;
  const isWhole = byteOffset <= prefixBytes && byteOffset + length === use.end;
  if (isWhole && use.loans === 0) keepBuffer(bytes.buffer as ArrayBuffer);
  return true;
}

/**
 * Lends a message of `takeMessage` together with the room before it. Its memory is not reused
 * before `endLoan`. Undefined for all other bytes.
 */
export function lendWithPrefix(message: Uint8Array): Uint8Array | undefined {
  const { buffer, byteOffset, length } = message;
  const use = uses.get(buffer);
  if (
    use?.start !== prefixBytes || byteOffset !== use.start ||
    byteOffset + length !== use.end
  ) return undefined;
  use.loans++;
  return new Uint8Array(buffer, 0, use.end);
}

/** Ends one loan. Must be called at most once for each result of `lendWithPrefix`. */
export function endLoan(lent: Uint8Array): void {
  uses.get(lent.buffer)!.loans--;
}

function take(start: number, length: number): Uint8Array {
  if (length < pooledBytesMin) return new Uint8Array(length);
  const end = start + length;
  const buffer = reused(end) ?? new ArrayBuffer(end);
  uses.set(buffer, { start, end, loans: 0 });
  return new Uint8Array(buffer, start, length);
}

function reused(size: number): ArrayBuffer | undefined {
  const sizeMax = size * (1 + pooledSlackShare);
  const at = free.findLastIndex(({ byteLength }) =>
    byteLength >= size && byteLength <= sizeMax
  );
  if (at < 0) return undefined;
  const buffer = free.splice(at, 1)[0]!;
  freeBytes -= buffer.byteLength;
  // Code of users can reach the whole buffer through a payload.
  new Uint8Array(buffer).fill(0, 0, prefixBytes).fill(0, size);
  return buffer;
}

/** Adds a buffer to the pool. The buffer can come from another thread. */
export function keepBuffer(buffer: ArrayBuffer): void {
  // Such a buffer would push all others out, and then leave too.
  if (buffer.byteLength > pooledBytesMax) return void buffer.transfer(0);
  freeBytes += buffer.byteLength;
  free.push(buffer.transfer());
  while (free.length > pooledBuffersMax || freeBytes > pooledBytesMax) {
    const oldest = free.shift()!;
    freeBytes -= oldest.byteLength;
    // Frees the memory at once.
    oldest.transfer(0);
  }
}
