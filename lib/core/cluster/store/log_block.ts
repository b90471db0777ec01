/**
 * A block has successive log entries in one value. A large entry has its own block, which may take
 * several values. Each block contains the checksum of the previous one. So a whole but outdated
 * block, left by a lost write, is detected.
 */
import { kvValueBytesMax } from "../limits.ts";
import type { Entry, EntryType } from "../raft/types.ts";
import {
  openRecord,
  readInteger,
  RecordError,
  recordKind,
  seal,
  unseal,
} from "./record.ts";

/** Size of a log block with several entries. A larger entry takes several values. */
const logBlockBytesMax = kvValueBytesMax;

const types: readonly EntryType[] = ["normal", "confChange", "confChangeV2"];
/** Largest header of an entry: term, type and length. */
const entryHeadBytes = 16;
/** Largest header of a block, with its checksum. */
const blockHeadBytes = 32;

/** End of the block that starts at `start`: as many entries as fit into a value, at least one. */
export function blockEnd(entries: readonly Entry[], start: number): number {
  let bytes = blockHeadBytes;
  for (let at = start; at < entries.length; at++) {
    bytes += entryHeadBytes + entries[at]!.data.length;
    if (bytes > logBlockBytesMax && at > start) return at;
  }
  return entries.length;
}

/**
 * Encodes the entries from `start` up to but not including `end`. `before` is the checksum of the
 * previous block.
 */
export function encodeBlock(
  entries: readonly Entry[],
  start: number,
  end: number,
  before: number,
): Uint8Array {
  let bytes = blockHeadBytes;
  for (let at = start; at < end; at++) {
    bytes += entryHeadBytes + entries[at]!.data.length;
  }
  const writer = openRecord(recordKind.block, bytes);
  writer.uint64(entries[start]!.index).fixed32(before).uint32(end - start);
  for (let at = start; at < end; at++) {
    const { term, type, data } = entries[at]!;
    writer.uint64(term).uint32(types.indexOf(type)).bytes(data);
  }
  return seal(writer);
}

/** A decoded block. */
export interface LogBlock {
  readonly entries: readonly Entry[];
  /** Checksum of the previous block; 0 if there was none. */
  readonly before: number;
}

/** Decodes the block at index `first`. RecordError if it is another one. */
export function decodeBlock(sealed: Uint8Array, first: number): LogBlock {
  return unseal(recordKind.block, sealed, (body) => {
    const found = readInteger(body);
    if (found !== first) {
      throw new RecordError(`contains the block that starts at ${found}`);
    }
    const before = body.fixed32();
    const count = body.uint32();
    const entries: Entry[] = [];
    // The count may be damaged. Reading then fails at the end of the body.
    for (let at = 0; at < count; at++) {
      const term = readInteger(body);
      const type = types[body.uint32()];
      if (type === undefined) throw new RecordError("has an unknown type");
      entries.push({ term, index: first + at, type, data: body.bytes() });
    }
    if (count === 0) throw new RecordError("is a block without entries");
    return { entries, before };
  });
}
