/**
 * Counts the chunks of a snapshot and computes their checksum. The result becomes the manifest of a
 * saved snapshot, or is compared with that of a received one.
 */
import { invalidArgument } from "../../../base/errors.ts";
import { snapshotChunkBytesMax } from "../limits.ts";
import type { Snapshot } from "../raft/types.ts";
import { crc32c } from "../../../base/crc32c.ts";
import type { SnapshotManifest } from "./store.ts";

/** Chunks, bytes and checksum so far. */
export class SnapshotTally {
  chunks = 0;
  bytes = 0;
  checksum = 0;

  /** InvalidArgument if `data` cannot be a chunk. */
  static check(data: Uint8Array): void {
    if (data.length === 0 || data.length > snapshotChunkBytesMax) {
      const rule = `must have 1 to ${snapshotChunkBytesMax} bytes`;
      throw invalidArgument("chunk", rule, data);
    }
  }

  /** InvalidArgument if `data` cannot be the next chunk, number `chunk`, of `manifest`. */
  checkNext(
    manifest: SnapshotManifest,
    chunk: number,
    data: Uint8Array,
  ): void {
    if (chunk !== this.chunks || chunk >= manifest.chunks) {
      const next = this.chunks < manifest.chunks
        ? `must be chunk ${this.chunks} of ${manifest.chunks}`
        : `must not be sent: all ${manifest.chunks} chunks are there`;
      throw invalidArgument("chunk", next, chunk);
    }
    SnapshotTally.check(data);
    if (this.bytes + data.length > manifest.bytes) {
      const rule =
        `must not exceed the ${manifest.bytes} bytes of the snapshot`;
      throw invalidArgument("chunk", rule, this.bytes + data.length);
    }
  }

  add(data: Uint8Array): void {
    this.chunks++;
    this.bytes += data.length;
    this.checksum = crc32c(data, this.checksum);
  }

  /** The manifest of the counted chunks, for a snapshot at `at`. */
  manifest(
    { index, term, confState }: Pick<Snapshot, "index" | "term" | "confState">,
  ): SnapshotManifest {
    const { chunks, bytes, checksum } = this;
    return { index, term, confState, chunks, bytes, checksum };
  }

  /** Whether the counted chunks match `manifest`. */
  fits(manifest: SnapshotManifest): boolean {
    return this.chunks === manifest.chunks && this.bytes === manifest.bytes &&
      this.checksum === manifest.checksum;
  }
}
