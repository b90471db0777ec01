/**
 * Appends records to a Redis stream. One script adds the entries of a batch and remembers their
 * idempotency keys, so a repeated batch adds nothing. Ids made from sequence numbers could not do
 * that: ids must rise, but records come from several partitions and routers.
 */
import type { Buffer } from "node:buffer";
import type { Record } from "../../../../proto/messages/common.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { SinkDriver } from "../../record_contract.ts";
import { redisEntryFieldsMax } from "../../limits.ts";
import { bufferOf } from "../../parts/node_buffer.ts";
import { fieldText } from "../record_field.ts";
import { writeEncoded } from "../write_encoded.ts";
import { hasStream, redisConnection } from "./connection.ts";
import { entryOf } from "./entry.ts";
import { keysName, type RedisSinkOptions } from "./definition.ts";

/**
 * ARGV has the number of keys to remember, the length of the stream or 0, and then `argumentsOf`
 * each record. The answer has a text for each record: the error of Redis, or "".
 */
const append = `
local stream, keys, remembered = KEYS[1], KEYS[2], tonumber(ARGV[1])

local function is_stored(id, first, last)
  local entry = redis.pcall('XRANGE', stream, id, id, 'COUNT', 1)[1]
  if not entry or #entry[2] ~= last - first + 1 then return false end
  for i, value in ipairs(entry[2]) do
    if value ~= ARGV[first + i - 1] then return false end
  end
  return true
end

if redis.call('EXISTS', stream) == 0 and redis.call('EXISTS', keys) == 1 then
  redis.call('UNLINK', keys)
end
local rank = tonumber(redis.call('ZRANGE', keys, -1, -1, 'WITHSCORES')[2] or 0)
local answers, at = {}, 3
while at <= #ARGV do
  local key, id, first, last = ARGV[at], ARGV[at + 1], at + 3, at + 2 + ARGV[at + 2]
  local answer = ''
  if not redis.call('ZSCORE', keys, key) then
    local added = redis.pcall('XADD', stream, id, unpack(ARGV, first, last))
    if type(added) == 'string' then
      rank = rank + 1
      if remembered > 0 then redis.call('ZADD', keys, rank, key) end
    elseif not added.err:find('ID specified') then
      return added
    elseif not is_stored(id, first, last) then
      answer = added.err
    end
  end
  answers[#answers + 1] = answer
  at = last + 1
end
redis.call('ZREMRANGEBYRANK', keys, 0, -remembered - 1)
if ARGV[2] ~= '0' then redis.call('XTRIM', stream, 'MAXLEN', ARGV[2]) end
return answers
`;

export const driver: SinkDriver<RedisSinkOptions> = {
  check: async (options) => {
    await using connection = redisConnection(options);
    await connection.use((redis) => hasStream(redis, options.stream));
    return [];
  },
  open: (options, stage) => {
    const { stream, remembered_keys: remembered, max_length: length = 0 } =
      options;
    const head = [
      append,
      2,
      stream,
      keysName(stream, stage),
      remembered,
      length,
    ];
    const connection = redisConnection(options);
    const encode = (record: Record): Arguments => argumentsOf(record, options);
    return {
      writeBatch: (records) =>
        writeEncoded(records, encode, async (entries) => {
          const answers = await connection.use((redis) =>
            redis.call("EVAL", [...head, ...entries.flat()])
          ) as string[];
          return answers.map((answer) => answer ? refusal(answer) : undefined);
        }),
      close: () => connection.close(),
    };
  },
  remove: async (options, stage) => {
    await using connection = redisConnection(options);
    await connection.use((redis) =>
      redis.unlink(keysName(options.stream, stage))
    );
  },
};

/** The key, the id, the length of the entry, and the entry. */
type Arguments = (string | number | Buffer)[];

function argumentsOf(
  record: Record,
  { fields, id: idField }: RedisSinkOptions,
): Arguments {
  const entry = entryOf(record, fields);
  if (entry.length === 0 || entry.length > 2 * redisEntryFieldsMax) {
    throw refusal(
      `it must have 1 to ${redisEntryFieldsMax} fields, found ${
        entry.length / 2
      }`,
    );
  }
  const id = idField ? fieldText(idField(record)) ?? "" : "*";
  // XADD would read a word in this place as one of its options.
  if (idField && !/^\d+(-\d+)?$/.test(id)) {
    throw refusal(
      `"id" must be a number, or two numbers as in "17-0", found ${quote(id)}`,
    );
  }
  return [bufferOf(record.id!.idempotencyKey), id, entry.length, ...entry];
}

function refusal(reason: string): ConveyorError {
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot add the entry: ${reason}`,
  );
}
