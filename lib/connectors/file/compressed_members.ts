/**
 * Appends to a compressed file, with one member for each batch. Half a member from a crash would make all
 * later members unreadable. So the header of a member has its position and its length, and the next
 * writer cuts off a member that is too short. No record of such a member was settled.
 */
import { Buffer } from "node:buffer";
import { constants, gunzipSync } from "node:zlib";
import { compressed } from "../shared/formats/compression.ts";
import type { Compression } from "../shared/formats/format.ts";
import { readChunkBytes } from "../shared/formats/limits.ts";
import { zstdDecoder } from "../shared/formats/zstd.ts";
import { readAt } from "./disk.ts";

/** A sink looks this far back for the last member of a gzip file. */
const gzipMemberBytesMax: number = 64 * 1024 * 1024;

/** Six bytes of position and four of length follow the mark. */
const marks = {
  // A header of RFC 1952 with the extra field "Cv".
  gzip: Buffer.from("1f8b08040000000000ff0e0043760a00", "hex"),
  // A skippable frame of RFC 8878 that begins with "Conveyor".
  zstd: Buffer.from("502a4d1812000000436f6e7665796f72", "hex"),
};
const positionAt = 16, lengthAt = positionAt + 6, headerBytes = lengthAt + 4;
const plainHeaderBytes = { gzip: 10, zstd: 0 };

export class Members {
  readonly compression: Compression;
  readonly #mark: Buffer;

  constructor(compression: Compression) {
    this.compression = compression;
    this.#mark = marks[compression];
  }

  /** Returns a function that gives the member for its position in the file. */
  async memberOf(bytes: Uint8Array): Promise<(position: number) => Uint8Array> {
    const body = (await compressed(bytes, this.compression))
      .subarray(plainHeaderBytes[this.compression]);
    const member = Buffer.concat([this.#mark, new Uint8Array(10), body]);
    member.writeUInt32LE(member.length, lengthAt);
    return (position) => {
      member.writeUIntLE(position, positionAt, 6);
      return member;
    };
  }

  /** The size of the file without a last member that is incomplete. Members of other programs stay. */
  wholeSize(file: Deno.FsFile, size: number): number {
    const last = lastMember(file, size, this.#mark);
    if (last && last.end > size) return last.start;
    const end = last?.end ?? 0;
    if (size - end >= headerBytes) return size;
    const rest = readAt(file, end, positionAt);
    return this.#mark.subarray(0, rest.length).equals(rest) ? end : size;
  }

  /** The first bytes of the content. */
  unpackedStart(file: Deno.FsFile, length: number): Uint8Array {
    if (this.compression === "zstd") {
      using decoder = zstdDecoder();
      // The decoder needs a whole block, which has up to 128 KiB.
      const [first] = decoder.push(readAt(file, 0, 3 * readChunkBytes));
      return first?.subarray(0, length) ?? new Uint8Array(0);
    }
    // Compression can make a short text longer.
    const start = readAt(file, 0, Math.min(length + 1_024, readChunkBytes));
    return gunzipSync(start, { finishFlush: constants.Z_SYNC_FLUSH })
      .subarray(0, length);
  }
}

function lastMember(
  file: Deno.FsFile,
  size: number,
  mark: Buffer,
): { readonly start: number; readonly end: number } | undefined {
  const first = Math.max(0, size - gzipMemberBytesMax);
  for (let to = size; to > first; to -= readChunkBytes) {
    const from = Math.max(0, to - readChunkBytes);
    const bytes = Buffer.from(readAt(file, from, to - from + headerBytes));
    for (let at = bytes.length - headerBytes; at >= 0; at--) {
      if ((at = bytes.lastIndexOf(mark, at)) < 0) break;
      const start = from + at;
      if (bytes.readUIntLE(at + positionAt, 6) !== start) continue;
      return { start, end: start + bytes.readUInt32LE(at + lengthAt) };
    }
  }
}
