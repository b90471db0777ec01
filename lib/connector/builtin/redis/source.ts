/**
 * Reads a Redis stream. Redis does not say when a stream was created, and a new stream can use old
 * ids. So the source marks the stream with a consumer group of a random name. The group disappears
 * with the stream, and each cursor names it. A cursor also counts the entries that were read or
 * deleted, so that the source notices lost entries.
 */
import type { Buffer } from "node:buffer";
import type { Redis } from "ioredis";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { BatchBuilder } from "../../../data/batch_builder.ts";
import type {
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
  StageName,
} from "../../contract.ts";
import {
  redisBlockMs,
  redisReadBytes,
  redisReadEntries,
} from "../../limits.ts";
import { sourceKey } from "../../parts/source_key.ts";
import { hasStream, redisConnection } from "./connection.ts";
import { recordOf } from "./entry.ts";
import { groupPrefix, type RedisSourceOptions } from "./definition.ts";
import { countsOf, passedBefore } from "./stream_counts.ts";

type Entry = readonly [id: Buffer, fields: readonly Buffer[]];

export const driver: SourceDriver<RedisSourceOptions> = {
  check: async (options) => {
    await using connection = redisConnection(options);
    const exists = await connection.use((redis) =>
      hasStream(redis, options.stream)
    );
    return exists ? [] : [missing(options.stream)];
  },
  open: (options, stage) => ({ read: (start) => read(options, stage, start) }),
  remove: async (options, stage) => {
    const { stream } = options;
    await using connection = redisConnection(options);
    await connection.use(async (redis) => {
      if (!await hasStream(redis, stream)) return;
      for (const mark of await marksOf(redis, stream, stage)) {
        await redis.xgroup("DESTROY", stream, groupPrefix(stage) + mark);
      }
    });
  },
};

async function* read(
  options: RedisSourceOptions,
  stage: StageContext,
  { cursor = "", signal }: ReadStart,
): AsyncGenerator<ReadEvent> {
  const { stream } = options;
  await using connection = redisConnection(options);
  // Only the end of its connection ends a blocked read.
  const stop = (): void => void connection.close();
  signal.addEventListener("abort", stop);
  try {
    const marks = await connection.use((redis) =>
      markStream(redis, stream, stage)
    );
    const [, lastMark, lastId, lastPassed] =
      /^redis (\S+) (\d+-\d+)(?: (\d+))?$/.exec(cursor) ?? [];
    const mark = marks.find((each) => each === lastMark) ?? marks[0]!;
    let after = mark === lastMark ? lastId! : "0-0";
    let passed = mark === lastMark && lastPassed
      ? Number(lastPassed)
      : undefined;
    // Unlike the cursor, the key stays the same if earlier entries are deleted.
    const keyStart = sourceKey(stage, `0/redis ${mark} `);
    let count = 1;
    let mayCount = true;
    while (!signal.aborted) {
      const [answer, counts, marksNow] = await connection.use((redis) =>
        Promise.all([
          redis.xreadBuffer(
            "COUNT",
            count,
            "BLOCK",
            redisBlockMs,
            "STREAMS",
            stream,
            after,
          ),
          mayCount ? countsOf(redis, stream) : undefined,
          marksOf(redis, stream, stage),
        ])
      );
      // The stream was recreated. The next read starts at its beginning.
      if (!marksNow.includes(mark)) return;
      if (mayCount && !counts) {
        mayCount = false;
        stage.log.warn(
          "Cannot detect lost entries: allow XINFO STREAM for the Redis login",
          { stream },
        );
      }
      const entries: readonly Entry[] = answer?.[0]?.[1] ?? [];
      if (entries.length > 0) count = nextCount(entries);
      const ids = entries.map(([id]) => id.toString());
      const expected = passed;
      if (counts) passed = passedBefore(counts, after, ids) ?? passed;
      const lost = expected === undefined ? 0 : passed! - expected;
      if (lost > 0) {
        stage.log.error(
          "Messages lost: Redis deleted them before they were read",
          { stream, messages: lost },
        );
        yield { kind: "progress", cursor: cursorOf(mark, after, passed) };
      }
      if (entries.length === 0) {
        yield { kind: "idle" };
        continue;
      }
      const batch = new BatchBuilder();
      for (let i = 0; i < entries.length; i++) {
        batch.idempotencyKey.raw(keyStart).text(ids[i]!);
        batch.add(recordOf(ids[i]!, entries[i]![1], options.record_type));
      }
      yield {
        kind: "records",
        batch,
        cursorAfter: cursorsOf(mark, ids, passed),
      };
      after = ids.at(-1)!;
      if (passed !== undefined) passed += ids.length;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener("abort", stop);
  }
}

function cursorOf(mark: string, id: string, passed?: number): string {
  return `redis ${mark} ${id}${passed === undefined ? "" : ` ${passed}`}`;
}

/** The cursors of the entries `ids`, which follow `passed` other entries. */
function cursorsOf(
  mark: string,
  ids: readonly string[],
  passed?: number,
): (i: number) => string {
  return (i) =>
    cursorOf(mark, ids[i]!, passed === undefined ? undefined : passed + i + 1);
}

/** XREAD has no limit in bytes, so the size of the last entries decides how many to ask for. */
function nextCount(entries: readonly Entry[]): number {
  let bytes = 1;
  for (const [, fields] of entries) {
    for (const { length } of fields) bytes += length;
  }
  return Math.min(
    redisReadEntries,
    Math.ceil(entries.length * redisReadBytes / bytes),
  );
}

/** Returns the marks of the stream, at least one. */
async function markStream(
  redis: Redis,
  stream: string,
  stage: StageName,
): Promise<readonly string[]> {
  if (!await hasStream(redis, stream)) {
    throw new ConveyorError(Code.FailedPrecondition, missing(stream));
  }
  const marks = await marksOf(redis, stream, stage);
  if (marks.length > 0) return marks;
  const mark = crypto.randomUUID();
  await redis.xgroup("CREATE", stream, groupPrefix(stage) + mark, "$");
  return [mark];
}

async function marksOf(
  redis: Redis,
  stream: string,
  stage: StageName,
): Promise<readonly string[]> {
  const prefix = groupPrefix(stage);
  const groups = await redis.xinfo("GROUPS", stream) as ["name", string][];
  return groups.filter(([, name]) => name.startsWith(prefix))
    .map(([, name]) => name.slice(prefix.length));
}

function missing(stream: string): string {
  return `Redis has no stream ${
    quote(stream)
  }: the source waits for its first entry`;
}
