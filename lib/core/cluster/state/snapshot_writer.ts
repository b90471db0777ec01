/**
 * Serializes the state as a snapshot: SnapshotEntry messages, each after its length, in chunks of
 * at most 256 KiB. A chunk starts with its length and the CRC-32C of all content up to its end. So
 * a missing or misplaced chunk fails its checksum like a damaged one. Entries are encoded when the
 * next chunk is requested, so that a large snapshot does not block the process.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { SnapshotEntry } from "../../../../proto/messages/state.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { crc32c } from "../../../base/crc32c.ts";
import { snapshotChunkBytesMax } from "../limits.ts";
import type { SnapshotEntries } from "./types.ts";

/**
 * Increase this if the meaning of an entry changes, or if the previous release must not ignore a new kind
 * of entry.
 */
export const snapshotVersion = 1;
/**
 * Size of the header of a chunk: the length of its content, and the CRC-32C up to its end, both
 * little-endian.
 */
export const frameBytes = 8;
/** Maximum size of an entry's length. */
const lengthBytesMax = 5;

const codec = codecNamed<SnapshotEntry>("conveyor.state.SnapshotEntry");

/**
 * The chunks of a snapshot with these parts, in this order. `commands` is the number of commands
 * that made the state.
 */
export function* snapshotChunks(
  parts: readonly SnapshotEntries[],
  commands = 0,
): Generator<Uint8Array> {
  const chunk = new Chunk();
  let entries = 0;
  for (const entry of framed(parts, commands)) {
    const bytes = entry instanceof Uint8Array
      ? entry
      : codec.encode("end" in entry ? { end: { entries } } : entry);
    entries++;
    if (!chunk.hasRoom(lengthBytesMax)) yield chunk.take();
    chunk.addLength(bytes.length);
    // An entry may fill any number of chunks.
    for (let rest = chunk.add(bytes); rest.length > 0; rest = chunk.add(rest)) {
      yield chunk.take();
    }
  }
  yield chunk.take();
}

/** Adds the header and the end entry to the parts. */
function* framed(
  parts: readonly SnapshotEntries[],
  commands: number,
): SnapshotEntries {
  yield { header: { version: snapshotVersion, commands } };
  for (const part of parts) yield* part;
  yield { end: {} } satisfies MessageInit<SnapshotEntry>;
}

/** The chunk that is being filled. */
class Chunk {
  #bytes = new Uint8Array(snapshotChunkBytesMax);
  #filled = frameBytes;
  #crc = 0;

  hasRoom(bytes: number): boolean {
    return this.#filled + bytes <= snapshotChunkBytesMax;
  }

  /** Appends the length of an entry as a varint. */
  addLength(length: number): void {
    for (; length > 127; length >>>= 7) {
      this.#bytes[this.#filled++] = length & 127 | 128;
    }
    this.#bytes[this.#filled++] = length;
  }

  /** Appends bytes until the chunk is full. Returns the rest for the next chunk. */
  add(bytes: Uint8Array): Uint8Array {
    const part = bytes.subarray(0, snapshotChunkBytesMax - this.#filled);
    this.#bytes.set(part, this.#filled);
    this.#filled += part.length;
    return bytes.subarray(part.length);
  }

  /** Returns the chunk with its header, and begins a new one. */
  take(): Uint8Array {
    const chunk = this.#bytes.subarray(0, this.#filled);
    const content = chunk.subarray(frameBytes);
    const frame = new DataView(chunk.buffer, 0, frameBytes);
    frame.setUint32(0, content.length, true);
    this.#crc = crc32c(content, this.#crc);
    frame.setUint32(4, this.#crc, true);
    this.#bytes = new Uint8Array(snapshotChunkBytesMax);
    this.#filled = frameBytes;
    return chunk;
  }
}
