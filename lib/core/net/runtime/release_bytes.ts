/**
 * Frees the memory of large buffers after their use.
 *
 * Buffers live outside the heap. If they are not very short-lived, only a full collection frees
 * them. A record passes through a dozen buffers of a router. Without this, their number causes six
 * full collections per second under load. These use a third of the CPU time, and the memory depends
 * on the garbage that has accumulated.
 */
import { prefixBytes, returnBytes } from "../../../base/byte_pool.ts";
import { moveFirstBuffer } from "../../../base/first_move.ts";
import { releasedBytesMin } from "../limits.ts";

moveFirstBuffer();

/**
 * Frees the buffer of `bytes` at once. The caller must be sure that nobody reads it again: later
 * readers find an empty buffer or get a TypeError. Small buffers and parts of larger ones are not
 * freed, because others may use the same memory. A view of everything after gRPC's prefix counts as
 * the whole buffer.
 */
export function releaseBytes(bytes: Uint8Array): void {
  if (returnBytes(bytes)) return;
  const { byteOffset, byteLength } = bytes;
  const buffer = bytes.buffer as ArrayBuffer;
  const size = buffer.byteLength;
  if (
    size < releasedBytesMin || byteOffset > prefixBytes ||
    byteOffset + byteLength !== size
  ) return;
  // Moves the memory to a new buffer of length 0, which frees it.
  buffer.transfer(0);
}
