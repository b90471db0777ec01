/**
 * Finds out how many entries of a stream lie behind its reader. Ids have gaps, so only a count shows
 * whether Redis deleted entries before they were read.
 */
import type { Buffer } from "node:buffer";
import type { Redis } from "ioredis";
import { messageOf } from "../../base/errors.ts";
import { redisReadBytes, redisReadEntries } from "./limits.ts";

export type Entry = readonly [id: Buffer, fields: readonly Buffer[]];

/** The id before all entries. */
export const beginning = "0-0";

export const cannotCount =
  "Cannot detect lost entries: the source needs Redis 7 or later, and a login that may run XINFO STREAM";

/** Ids from a clock are larger than this. */
export const ownIdMax = 10n ** 12n << 64n;

export interface StreamCounts {
  /** All entries that the stream ever had. Undefined before Redis 7. */
  readonly added: number | undefined;
  readonly length: number;
  /** Undefined if the stream is empty. */
  readonly firstId: string | undefined;
  /** The id of the latest entry, even if it is deleted. */
  readonly lastId: string;
}

/** Undefined if the login may not run XINFO STREAM. */
export async function countsOf(
  redis: Redis,
  stream: string,
): Promise<StreamCounts | undefined> {
  const info = await redis.xinfo("STREAM", stream).catch((error) => {
    if (!messageOf(error).startsWith("NOPERM")) throw error;
  }) as unknown[] | undefined;
  if (info === undefined) return;
  const field = <T>(name: string): T | undefined =>
    info.find((_, at) => info[at - 1] === name) as T | undefined;
  return {
    added: field("entries-added"),
    length: field<number>("length")!,
    firstId: field<[id: string] | null>("first-entry")?.[0],
    lastId: field<string>("last-generated-id")!,
  };
}

/**
 * The number of entries that were read or deleted before the batch `ids`, which follows the id
 * `after`. The counts are newer than the batch. Undefined if they do not show the number.
 */
export function passedBefore(
  { added, length, firstId, lastId }: StreamCounts,
  after: string,
  ids: readonly string[],
): number | undefined {
  if (added === undefined) return;
  const last = ids.at(-1) ?? after;
  if (firstId === undefined || last === lastId) return added - ids.length;
  const first = orderOf(firstId);
  if (first <= orderOf(after)) return;
  const trimmedAfterRead = ids.filter((id) => orderOf(id) < first).length;
  return added - length - trimmedAfterRead;
}

/**
 * If the stream has lost entries up to the id `after`, returns the id after which to read. Redis
 * does not use an id from its clock again, but a writer with its own ids can.
 */
export function setBackTo(
  { added = Infinity, lastId }: StreamCounts,
  after: string,
  passed = 0,
): string | undefined {
  const isShorter = orderOf(lastId) < orderOf(after);
  if (!isShorter && added >= passed) return;
  if (orderOf(after) < ownIdMax) return beginning;
  return isShorter ? lastId : after;
}

/** The number of entries after the id `after`, which `passed` entries precede. Without `passed`, all count. Undefined if it is unknown. */
export function entriesAfter(
  { added, length, firstId, lastId }: StreamCounts,
  after: string,
  passed: number | undefined,
): number | undefined {
  if (firstId === undefined || after === lastId) return 0;
  if (orderOf(after) < orderOf(firstId) || orderOf(lastId) < orderOf(after)) {
    return length;
  }
  if (added === undefined) return undefined;
  return Math.max(0, Math.min(length, added - (passed ?? 0)));
}

export function orderOf(id: string): bigint {
  const [ms, sequence] = id.split("-");
  return BigInt(ms!) << 64n | BigInt(sequence!);
}

/** XREAD has no limit in bytes, so the size of the last entries decides how many to ask for. */
export function nextCount(entries: readonly Entry[]): number {
  let bytes = 1;
  for (const [, fields] of entries) {
    for (const { length } of fields) bytes += length;
  }
  return Math.min(
    redisReadEntries,
    Math.ceil(entries.length * redisReadBytes / bytes),
  );
}
