/** Finds a time in a stream. An id from the clock of Redis begins with its millisecond. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { Connection } from "./route.ts";
import {
  beginning,
  countsOf,
  type Entry,
  nextCount,
  orderOf,
  ownIdMax,
  passedBefore,
} from "./stream_counts.ts";

/** Time for a reset to count the entries after its time. Then it warns, and goes on without the count. */
const redisCountMs = 5_000;

export const uncounted =
  "The entries after that time were not counted, because they are too many or Redis is older than 7. If Redis deletes some before the source has caught up, no gap says so";

const sequenceMax = 2n ** 64n - 1n;

/** The id after which to read, and the number of entries that count as read or deleted there. */
export async function placeAt(
  connection: Connection,
  stream: string,
  ms: number,
): Promise<{ after: string; passed: number | undefined }> {
  const refusal = (reason: string) =>
    new ConveyorError(
      Code.FailedPrecondition,
      `Cannot find a time in Redis stream ${quote(stream)}: ${reason}`,
    );
  const counts = await connection.use((redis) => countsOf(redis, stream));
  if (!counts) throw refusal("the login must be allowed to run XINFO STREAM");
  const { added, firstId, lastId } = counts;
  if (firstId && orderOf(lastId) < ownIdMax) {
    throw refusal(`its ids must be times, found ${quote(lastId)}`);
  }
  // An id beyond the last one would look like a restore, and would skip new entries.
  if (!firstId || parseInt(lastId) < ms) {
    return { after: lastId, passed: added };
  }
  if (ms <= parseInt(firstId)) {
    return { after: beginning, passed: passedBefore(counts, beginning, []) };
  }
  const after = `${ms - 1}-${sequenceMax}`;
  if (added === undefined) return { after, passed: undefined };
  const later = await countBetween(connection, stream, after, lastId);
  return { after, passed: later === undefined ? undefined : added - later };
}

/** Redis has no command that counts a range. Undefined if reading it takes too long. */
async function countBetween(
  connection: Connection,
  stream: string,
  after: string,
  lastId: string,
): Promise<number | undefined> {
  const endMs = systemClock.monotonicMs() + redisCountMs;
  const last = orderOf(lastId);
  let total = 0;
  for (let count = 1; systemClock.monotonicMs() < endMs;) {
    const answer = await connection.use((redis) =>
      redis.xreadBuffer("COUNT", count, "STREAMS", stream, after)
    );
    const entries: readonly Entry[] = answer?.[0]?.[1] ?? [];
    const found = entries.findLastIndex(([id]) => orderOf(`${id}`) <= last) + 1;
    total += found;
    if (found < count) return total;
    after = `${entries.at(-1)![0]}`;
    count = nextCount(entries);
  }
}
