/**
 * Appends to a gzip file, with one member for each batch. Half a member from a crash would make all
 * later members unreadable. So the header of a member has its position and its length, and the next
 * writer cuts off a member that is too short. No record of such a member was settled.
 */
import { Buffer } from "node:buffer";
import { constants, gunzipSync } from "node:zlib";
import { gzipped } from "../../../formats/gzip.ts";
import { readChunkBytes } from "../../../formats/limits.ts";
import { gzipMemberBytesMax } from "../../limits.ts";
import { readAt } from "./disk.ts";

/** A header of RFC 1952 with the extra field "Cv". Six bytes of position and four of length follow. */
const mark = Buffer.from("1f8b08040000000000ff0e0043760a00", "hex");
const lengthAt = mark.length + 6;
const headerBytes = lengthAt + 4;
const plainHeaderBytes = 10;

/** Returns a function that gives the member for its position in the file. */
export async function memberOf(
  bytes: Uint8Array,
): Promise<(position: number) => Uint8Array> {
  const body = (await gzipped(bytes)).subarray(plainHeaderBytes);
  const member = Buffer.concat([mark, new Uint8Array(10), body]);
  member.writeUInt32LE(member.length, lengthAt);
  return (position) => {
    member.writeUIntLE(position, mark.length, 6);
    return member;
  };
}

/** The size of the file without a last member that is incomplete. Members of other programs stay. */
export function wholeSize(file: Deno.FsFile, size: number): number {
  const last = lastMember(file, size);
  if (last && last.end > size) return last.start;
  const end = last?.end ?? 0;
  if (size - end >= headerBytes) return size;
  const rest = readAt(file, end, mark.length);
  return mark.subarray(0, rest.length).equals(rest) ? end : size;
}

/** The first bytes of the content. */
export function unpackedStart(file: Deno.FsFile, length: number): Uint8Array {
  // Compression can make a short text longer.
  const start = readAt(file, 0, Math.min(length + 1_024, readChunkBytes));
  return gunzipSync(start, { finishFlush: constants.Z_SYNC_FLUSH })
    .subarray(0, length);
}

function lastMember(
  file: Deno.FsFile,
  size: number,
): { readonly start: number; readonly end: number } | undefined {
  const first = Math.max(0, size - gzipMemberBytesMax);
  for (let to = size; to > first; to -= readChunkBytes) {
    const from = Math.max(0, to - readChunkBytes);
    const bytes = Buffer.from(readAt(file, from, to - from + headerBytes));
    for (let at = bytes.length - headerBytes; at >= 0; at--) {
      if ((at = bytes.lastIndexOf(mark, at)) < 0) break;
      const start = from + at;
      if (bytes.readUIntLE(at + mark.length, 6) !== start) continue;
      return { start, end: start + bytes.readUInt32LE(at + lengthAt) };
    }
  }
}
