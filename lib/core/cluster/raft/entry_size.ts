/**
 * Sizes of entries. Limits for the wire include the frame of an entry. Limits for proposed data do
 * not, so an empty entry has size 0 there. Otherwise a leader with a full budget could not append
 * the entry that begins its term.
 */
import type { Entry } from "./types.ts";

/** Term, index, type and length of an entry on the wire, rounded up. */
export const entryFrameBytes = 16;

/** Size of an entry on the wire. */
export function entryBytes(entry: Entry): number {
  return entryFrameBytes + entry.data.length;
}

/** Size of several entries on the wire. */
export function entriesBytes(entries: readonly Entry[]): number {
  return payloadBytes(entries) + entries.length * entryFrameBytes;
}

/** Size of the proposed data. */
export function payloadBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const { data } of entries) bytes += data.length;
  return bytes;
}

/** Number of entries from `start` to before `end` that fit in `maxBytes`, but at least one. */
export function countWithin(
  entries: readonly Entry[],
  start: number,
  end: number,
  maxBytes: number,
): number {
  let bytes = 0;
  for (let at = start; at < end; at++) {
    bytes += entryBytes(entries[at]!);
    if (bytes > maxBytes && at > start) return at - start;
  }
  return Math.max(0, end - start);
}
