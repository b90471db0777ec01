/**
 * Appends records to a Redis stream. One script adds the entries of a batch and remembers their
 * idempotency keys, so a repeated batch adds nothing. Ids made from sequence numbers could not do
 * that: ids must rise, but records come from several partitions and routers.
 */
import type { Redis } from "ioredis";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import { noteLeftOutData } from "../../base/left_out_data.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { fieldText } from "../../core/records/field.ts";
import { RareWarnings } from "../../core/net/rare_warnings.ts";
import { bufferOf } from "../shared/connection/node_buffer.ts";
import type {
  SinkDriver,
  StageName,
  WriteCall,
} from "../shared/contract/contract.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import {
  type Encode,
  failureAt,
  writeEncoded,
} from "../shared/sink/write_encoded.ts";
import { checkSink } from "./checks.ts";
import { closeRedis, hasStream, isReply, serverInfo } from "./connection.ts";
import {
  isSourceGroup,
  keysName,
  type RedisSinkOptions,
} from "./definition.ts";
import { writeEntry } from "./entry.ts";
import { redisEntryFieldsMax, redisRememberedKeys } from "./limits.ts";
import { listOfLists, PackedList } from "./packed_list.ts";
import { type Connection, joinRedis, redisConnection } from "./route.ts";

/** Time for the replicas of Redis to confirm a batch. Then its records wait. */
const redisReplicaMs = 1_000;
/** A batch above this size and above half of Redis's memory is halved if Redis is out of memory. */
const redisLargeBatchBytes = 256 * 1024;
/** Estimated memory of one idempotency key. If all need more than half of Redis's memory, `apply` warns. */
const redisKeyBytes = 160;

/**
 * ARGV has the number of keys to remember, the length of the stream or 0, the records from `encoder`,
 * and the number of replicas to wait for. The answer is an `Answer`.
 * WAIT only covers the writes of its own connection, so a repeated batch must write too.
 */
const append = `
local stream, keys, remembered = KEYS[1], KEYS[2], tonumber(ARGV[1])

local function is_stored(id, record)
  local entry = redis.pcall('XRANGE', stream, id, id, 'COUNT', 1)[1]
  if not entry or #entry[2] ~= #record - 2 then return false end
  for i, value in ipairs(entry[2]) do
    if value ~= record[i + 2] then return false end
  end
  return true
end

local function forget()
  redis.call('ZREMRANGEBYRANK', keys, 0, -remembered - 1)
end

local function first_after(id)
  local entry = redis.pcall('XRANGE', stream, '(' .. id, '+', 'COUNT', 1)[1]
  return entry and entry[1]
end

local function trim()
  local groups, unread, passed = redis.pcall('XINFO', 'GROUPS', stream), {}, {}
  local name, last_read = 2, 8
  for i, group in ipairs(groups) do unread[i] = first_after(group[last_read]) end
  if redis.call('XTRIM', stream, 'MAXLEN', ARGV[2]) == 0 then return passed end
  for i, group in ipairs(groups) do
    if first_after(group[last_read]) ~= unread[i] then passed[#passed + 1] = group[name] end
  end
  return passed
end

if redis.call('EXISTS', stream) == 0 and redis.call('EXISTS', keys) == 1 then
  redis.call('UNLINK', keys)
end
local rank = tonumber(redis.call('ZRANGE', keys, -1, -1, 'WITHSCORES')[2] or 0)
local refused, first_rank = {}, rank
for at, record in ipairs(cmsgpack.unpack(ARGV[3])) do
  local key, id = record[1], record[2]
  if not redis.call('ZSCORE', keys, key) then
    local added = redis.pcall('XADD', stream, id, unpack(record, 3))
    if type(added) == 'string' then
      rank = rank + 1
      if remembered > 0 then redis.call('ZADD', keys, rank, key) end
    elseif not added.err:find('ID specified') then
      forget()
      return added
    elseif not is_stored(id, record) then
      refused[#refused + 1] = { at - 1, added.err }
    end
  end
end
if ARGV[4] ~= '0' and rank == first_rank then
  redis.call('ZADD', keys, -1, '')
  redis.call('ZREMRANGEBYRANK', keys, 0, 0)
end
forget()
return { refused, ARGV[2] ~= '0' and trim() or {} }
`;

/** The records that Redis refused, and the consumer groups that have lost unread entries. */
type Answer = [refused: [at: number, reason: string][], groups: string[]];

export const driver: SinkDriver<RedisSinkOptions> = {
  check: async (options, stage) => {
    await using connection = redisConnection(options);
    await connection.use((redis) => hasStream(redis, options.stream));
    const warnings = await connection.use(async (redis) =>
      checkSink(redis, options, await keysOf(redis, options.stream, stage))
    );
    const bytesMax = await connection.use(memoryMax);
    const keys = keysToRemember(options, bytesMax, 0);
    const bytes = keys * redisKeyBytes;
    return bytes > bytesMax / 2
      ? [
        ...warnings,
        `The sink keeps ${keys} idempotency keys in about ${bytes} bytes, and the maxmemory of Redis is ${bytesMax}: lower "remembered_keys"`,
      ]
      : warnings;
  },
  open: (options, stage) => {
    const { stream, max_length: length = 0 } = options;
    const connections = joinRedis(options);
    const encode = encoder(options);
    const warnings = new RareWarnings(systemClock, stage.log);
    let keys: string | undefined;
    let isCluster: boolean | undefined;
    let bytesMax: number | undefined;
    let isFirst = true;
    const write = (
      connection: Connection,
      batch: BatchView,
      { checkLease }: WriteCall,
    ) =>
      writeEncoded(batch, encode, async ({ bytes, indexes }) => {
        for (const [field, read] of isFirst && options.fields || []) {
          if (indexes.some((i) => fieldText(read(batch, i)) !== undefined)) {
            continue;
          }
          stage.log.warn(
            'No record of the first batch has a value for a field. Check its path in "fields"',
            { field },
          );
        }
        isFirst = false;
        const records = bufferOf(listOfLists(indexes.length, bytes));
        keys ??= await connection.use((redis) => keysOf(redis, stream, stage));
        bytesMax ??= length > 0 ? await connection.use(memoryMax) : Infinity;
        const remembered = keysToRemember(options, bytesMax, indexes.length);
        const args = [append, 2, stream, keys, remembered, length, records];
        const [refused, groups] = await connection.use(async (redis) => {
          isCluster ??= (await serverInfo(redis))("cluster_enabled") === "1";
          const replicas = options.replicas ??
            await connection.promotable() ??
            (isCluster ? await replicasOnline(redis) : 0);
          await checkLease?.();
          const answer = await redis.call("EVAL", [...args, replicas])
            .catch(async (error) => {
              throw await faultOf(connection, stream, error, records.length);
            });
          if (replicas > 0) await replicated(redis, replicas);
          return answer as Answer;
        });
        for (const group of groups) {
          // A source does not read through its group, and reports its own gaps.
          if (isSourceGroup(group)) continue;
          noteLeftOutData(stage.log, "trimmed_entries", { stream, group });
          warnings.warn(
            'Entries were deleted before a consumer group read them: raise "max_length"',
            { stream, group },
          );
        }
        return refused.map(([at, reason]) =>
          failureAt(indexes[at]!, refusal(reason))
        );
      });
    return {
      write: (batch, call) =>
        connections.use((connection) => write(connection, batch, call), call),
      close: () => connections.close(),
    };
  },
  remove: async (options, stage) => {
    await using connection = redisConnection(options);
    await connection.use(async (redis) =>
      redis.unlink(await keysOf(redis, options.stream, stage))
    );
  },
};

/** Infinity if Redis has no `maxmemory`, or if the login lacks the right to INFO. */
async function memoryMax(redis: Redis): Promise<number> {
  return Number((await serverInfo(redis))("maxmemory")) || Infinity;
}

/** The settings that limit the bytes of a command. A login without the right to CONFIG sees only `maxmemory`. */
async function commandLimits(redis: Redis): Promise<[string, number][]> {
  const limits: [string, number][] = [["maxmemory", await memoryMax(redis)]];
  for (const name of ["proto-max-bulk-len", "client-query-buffer-limit"]) {
    const answer = await redis.config("GET", name).catch((error) => {
      if (!isReply(error)) throw error;
    });
    limits.push([name, Number((answer as string[])?.[1]) || Infinity]);
  }
  return limits;
}

/**
 * Redis closes the connection at a command above `proto-max-bulk-len` or `client-query-buffer-limit`,
 * and a command counts as used memory. If a batch exceeds a limit that Redis tells, the stage halves it,
 * and a single record is refused.
 */
async function faultOf(
  connection: Connection,
  stream: string,
  error: unknown,
  bytes: number,
): Promise<unknown> {
  const words = messageOf(error);
  if (!isReply(error)) {
    // This throws if the server of the stream is down.
    await connection.use((redis) => redis.exists(stream));
  } else if (words.startsWith("OOM") && bytes > redisLargeBatchBytes) {
    if (bytes <= await connection.use(memoryMax) / 2) return error;
    // Redis keeps the memory of the command for this connection.
    await connection.use(closeRedis);
  } else if (words.startsWith("ERR Protocol")) {
    // Redis closes this connection after its answer.
    await connection.use(closeRedis);
  } else if (!words.startsWith("ERR")) return error;
  const limits = await connection.use(commandLimits);
  const exceeded = limits.find(([, bytesMax]) => bytes > bytesMax);
  if (exceeded) {
    const [name, bytesMax] = exceeded;
    return refusal(`it has ${bytes} bytes, and "${name}" is ${bytesMax}`);
  }
  const reason = isReply(error)
    ? words
    : 'it closed the connection or did not answer; its limits are "proto-max-bulk-len" and "client-query-buffer-limit"';
  return new ConveyorError(
    unknownFault,
    `Redis did not take a batch of ${bytes} bytes: ${reason}`,
  );
}

/**
 * Fewer keys let repeats through after a crash. So the default follows `max_length` only in a small
 * Redis. It then still covers the last batch, whose answer can get lost.
 */
function keysToRemember(
  { remembered_keys: given, max_length: length = Infinity }: RedisSinkOptions,
  bytesMax: number,
  batchRecords: number,
): number {
  if (given !== undefined) return given;
  return redisRememberedKeys * redisKeyBytes <= bytesMax / 2
    ? redisRememberedKeys
    : Math.min(redisRememberedKeys, Math.max(length, batchRecords));
}

/** A record becomes a list of its idempotency key, its id, and the names and values of its entry. */
function encoder({ fields, id: idField }: RedisSinkOptions): Encode {
  return (batch, i, out) => {
    const id = idField ? fieldText(idField(batch, i)) ?? "" : "*";
    // XADD would read a word in this place as one of its options.
    if (idField && !/^\d+(-\d+)?$/.test(id)) {
      throw refusal(
        `"id" must be a number, or two numbers as in "17-0", found ${
          quote(id)
        }`,
      );
    }
    const list = new PackedList(out).add(batch.idempotencyKey(i)).add(id);
    writeEntry(batch, i, fields, list);
    const count = list.length / 2 - 1;
    if (count === 0 || count > redisEntryFieldsMax) {
      throw refusal(
        `it must have 1 to ${redisEntryFieldsMax} fields, found ${count}`,
      );
    }
  };
}

function refusal(reason: string): ConveyorError {
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot add the entry: ${reason}`,
  );
}

/**
 * The name of the sink's idempotency keys. A script can only use keys of one slot. So in a cluster the
 * stream's name becomes the hash tag, unless that name has a tag already.
 */
async function keysOf(
  redis: Redis,
  stream: string,
  stage: StageName,
): Promise<string> {
  for (const start of [stream, `{${stream}}`]) {
    const keys = keysName(start, stage);
    try {
      await redis.exists(stream, keys);
      return keys;
    } catch (error) {
      if (!messageOf(error).startsWith("CROSSSLOT")) throw error;
    }
  }
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot write to stream ${
      quote(stream)
    } of a Redis Cluster: a name with "}" needs a hash tag, as in "{shop}orders"`,
  );
}

/** The replicas that follow the server now. 0 if the login lacks the right to INFO. */
async function replicasOnline(redis: Redis): Promise<number> {
  const info = await serverInfo(redis, "replication");
  return Array.from({ length: Number(info("connected_slaves") ?? 0) })
    .filter((_, n) => info(`slave${n}`)?.includes("state=online")).length;
}

/** Resolves when `count` replicas have all writes of this connection. A failover then loses none. */
async function replicated(redis: Redis, count: number): Promise<void> {
  const found = await redis.wait(count, redisReplicaMs);
  if (found >= count) return;
  throw new ConveyorError(
    Code.Unavailable,
    `Only ${found} of ${count} replicas of Redis confirmed the batch within ${redisReplicaMs} ms: repair the others, or lower "replicas"`,
  );
}
