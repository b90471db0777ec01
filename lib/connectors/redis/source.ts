/**
 * Reads a Redis stream. Redis does not say when a stream was created, and a new stream can use old
 * ids. So the source marks the stream with a consumer group of a random name. The group disappears
 * with the stream, and each cursor names it. A cursor also counts the entries that were read or
 * deleted, so that the source notices lost entries.
 */
import type { Redis } from "ioredis";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { BatchBuilder } from "../../core/records/batch_builder.ts";
import type {
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
  StageName,
} from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";
import type { LagMeter } from "../shared/contract/lag.ts";
import { collectMessagesMs } from "../shared/source/limits.ts";
import { Rest } from "../shared/source/rest.ts";
import { sourceKey } from "../shared/source/source_key.ts";
import { checkSource, requireNoLoop } from "./checks.ts";
import { hasStream } from "./connection.ts";
import {
  groupPrefix,
  type RedisSinkOptions,
  type RedisSourceOptions,
} from "./definition.ts";
import { recordOf } from "./entry.ts";
import { placeAt, uncounted } from "./find_time.ts";
import { redisBlockMs } from "./limits.ts";
import { type Connection, redisConnection, Route } from "./route.ts";
import {
  beginning,
  cannotCount,
  countsOf,
  entriesAfter,
  type Entry,
  nextCount,
  orderOf,
  passedBefore,
  setBackTo,
} from "./stream_counts.ts";
import { TrimMargin } from "./trim_margin.ts";

interface Cursor {
  readonly mark: string;
  /** The id of the last entry that was read. */
  readonly after: string;
  /** The number of entries that were read or deleted up to there. */
  readonly passed?: number | undefined;
}

export const driver: SourceDriver<RedisSourceOptions> = {
  check: async (options, _stage, _tables, sinks = []) => {
    await using connection = redisConnection(options);
    await connection.use((redis) =>
      requireNoLoop(redis, options, sinks as RedisSinkOptions[])
    );
    return await connection.use(async (redis) => [
      ...await checkSource(redis, options.stream),
      ...await hasStream(redis, options.stream)
        ? []
        : [missing(options.stream)],
    ]);
  },
  open: (options, stage) => {
    const route = new Route(options);
    return {
      read: (start) => read(route, options, stage, start),
      lag: streamLag(options, route),
    };
  },
  findTime: async (options, stage, { ms, stored }) => {
    const { stream } = options;
    await using connection = redisConnection(options);
    const marks = await connection.use((redis) =>
      markStream(redis, stream, stage)
    );
    if (marks.length === 0) {
      throw new ConveyorError(Code.FailedPrecondition, missing(stream));
    }
    const saved = parseCursor(stored[0]);
    const mark = marks.find((each) => each === saved?.mark) ?? marks[0]!;
    const { after, passed } = await placeAt(connection, stream, ms);
    const warning = passed === undefined ? uncounted : undefined;
    return { cursors: [cursorOf(mark, after, passed)], warning };
  },
  exists: async (options, stage) => {
    const { stream } = options;
    await using connection = redisConnection(options);
    return await connection.use(async (redis) =>
      await hasStream(redis, stream) &&
      (await marksOf(redis, stream, stage)).length > 0
    );
  },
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
  route: Route,
  options: RedisSourceOptions,
  stage: StageContext,
  readStart: ReadStart,
): AsyncGenerator<ReadEvent> {
  const { cursor, signal, until } = readStart;
  const { stream } = options;
  await using connection = route.connect();
  const rest = options.collect && !until
    ? new Rest(collectMessagesMs)
    : undefined;
  const stop = (): void => {
    rest?.end();
    // Only the end of its connection ends a blocked read.
    void connection.close();
  };
  signal.addEventListener("abort", stop);
  try {
    const saved = parseCursor(cursor);
    const marks = await connection.use((redis) =>
      markStream(redis, stream, stage)
    );
    const continues = saved !== undefined && marks.includes(saved.mark);
    if (saved && !continues && isMarkOf(saved.mark, stream)) {
      yield {
        kind: "gap",
        id: `redis ${saved.mark} deleted`,
        isLikeRemoval: true,
        what: `Redis stream ${
          quote(stream)
        } was deleted or created again. Its entries after ${saved.after} are lost, if it had any`,
      };
    }
    if (marks.length === 0) {
      throw new ConveyorError(Code.FailedPrecondition, missing(stream));
    }
    const start = continues ? saved : { mark: marks[0]!, after: beginning };
    yield* follow(connection, options, stage, start, readStart, rest);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener("abort", stop);
  }
}

/** Yields the entries after `start`, until the mark is gone. */
async function* follow(
  connection: Connection,
  { stream, record_type: recordType }: RedisSourceOptions,
  stage: StageContext,
  { mark, after, passed }: Cursor,
  { signal, until }: ReadStart,
  rest: Rest | undefined,
): AsyncGenerator<ReadEvent> {
  // Unlike the cursor, the key stays the same if earlier entries are deleted.
  const keyStart = sourceKey(stage, `0/redis ${mark} `);
  const gap = (what: string): ReadEvent => ({
    kind: "gap",
    id: cursorOf(mark, after, passed),
    what,
  });
  const margin = new TrimMargin();
  let count = 1;
  let mayCount = true;
  /** The last entry at the start of a read with `until`. */
  let endId: string | undefined;
  let previous: Redis | undefined;
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const [server, answer, counts, marksNow] = await connection.use((redis) =>
      Promise.all([
        redis,
        redis.xreadBuffer(
          "COUNT",
          count,
          "BLOCK",
          until ? 1 : redisBlockMs,
          "STREAMS",
          stream,
          after,
        ),
        mayCount ? countsOf(redis, stream) : undefined,
        marksOf(redis, stream, stage),
      ])
    );
    // The stream was recreated. The next read reports that.
    if (!marksNow.includes(mark)) return;
    if (mayCount && counts?.added === undefined) {
      mayCount = false;
      stage.log.warn(cannotCount, { stream });
    }
    const entries: readonly Entry[] = answer?.[0]?.[1] ?? [];
    const mayRest = margin.allowsRestAfter(counts, systemClock.monotonicMs()) &&
      entries.length < count;
    if (entries.length > 0) count = nextCount(entries);
    const ids = entries.map(([id]) => id.toString());
    // A server that has lost entries was restarted or replaced, so only a new connection can show that.
    const back = server !== previous && counts &&
      setBackTo(counts, after, passed);
    previous = server;
    if (back) {
      yield gap(
        `Redis stream ${
          quote(stream)
        } has lost its latest entries, as after a crash or a restore. The source had read up to ${after}`,
      );
      [after, passed] = [back, undefined];
      yield { kind: "progress", cursor: cursorOf(mark, after) };
      continue;
    }
    const counted = (counts && passedBefore(counts, after, ids)) ?? passed;
    const lost = passed === undefined ? 0 : counted! - passed;
    if (lost > 0) {
      yield gap(
        `Redis deleted ${lost} entries of stream ${
          quote(stream)
        } before they were read. They are lost`,
      );
    }
    // Without a first cursor, a restart would not notice what was deleted in the meantime.
    const isNew = passed === undefined && after === beginning && isFirst;
    passed = counted;
    if (lost > 0 || isNew) {
      yield { kind: "progress", cursor: cursorOf(mark, after, passed) };
    }
    if (entries.length === 0) {
      if (until) return yield { kind: "end" };
      yield { kind: "idle" };
      continue;
    }
    const batch = new BatchBuilder();
    for (let i = 0; i < entries.length; i++) {
      batch.idempotencyKey.raw(keyStart).text(ids[i]!);
      batch.add(recordOf(ids[i]!, entries[i]![1], recordType));
    }
    rest?.count(entries.length);
    if (mayRest) rest?.begin();
    yield { kind: "records", batch, cursorAfter: cursorsOf(mark, ids, passed) };
    after = ids.at(-1)!;
    if (passed !== undefined) passed += ids.length;
    endId ??= until && counts?.lastId;
    if (endId && orderOf(after) >= orderOf(endId)) return yield { kind: "end" };
    await rest?.over();
  }
}

function parseCursor(text = ""): Cursor | undefined {
  const [, mark, after, passed] =
    /^redis (\S+) (\d+-\d+)(?: (\d+))?$/.exec(text) ?? [];
  return mark === undefined
    ? undefined
    : { mark, after: after!, passed: passed ? Number(passed) : undefined };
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

/** A mark ends with this tag of its stream. A stored mark can lack the tag. */
function tagOf(stream: string): string {
  return `.${digest([stream]).slice(0, 8)}`;
}

/** False if the option "stream" has changed since the mark was made. */
function isMarkOf(mark: string, stream: string): boolean {
  return !mark.includes(".") || mark.endsWith(tagOf(stream));
}

/** Returns the marks of the stream. There is none only if the stream does not exist. */
async function markStream(
  redis: Redis,
  stream: string,
  stage: StageName,
): Promise<readonly string[]> {
  if (!await hasStream(redis, stream)) return [];
  const marks = await marksOf(redis, stream, stage);
  if (marks.length > 0) return marks;
  const mark = crypto.randomUUID() + tagOf(stream);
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

/** The lag of a `redis` source: the entries that were added after its cursor, and that the stream still has. */
function streamLag(options: RedisSourceOptions, route: Route): LagMeter {
  return {
    unit: "entries",
    async measure(cursors) {
      const { after = beginning, passed } = parseCursor(cursors.get(0)) ?? {};
      // The connection of the read can be blocked.
      await using connection = route.connect();
      return await connection.use(async (redis) => {
        if (!await hasStream(redis, options.stream)) {
          return { amount: 0, end: 0 };
        }
        const counts = await countsOf(redis, options.stream);
        const amount = counts && entriesAfter(counts, after, passed);
        if (amount !== undefined) {
          return { amount, end: counts!.added ?? counts!.length };
        }
        throw new ConveyorError(
          Code.FailedPrecondition,
          "The source needs Redis 7 or later, and a login that may run XINFO STREAM",
        );
      });
    },
  };
}
