/** Finds at `apply` what would stop a stage or lose its records. No command here changes a key. */
import type { Redis } from "ioredis";
import { messageOf } from "../../../base/errors.ts";
import { isReply, serverInfo } from "./connection.ts";
import type { RedisSinkOptions } from "./definition.ts";
import { cannotCount } from "./stream_counts.ts";

type Command = readonly [name: string, ...args: (string | number)[]];

/** Throws if a right is missing. Returns warnings. */
export async function checkSource(
  redis: Redis,
  stream: string,
): Promise<readonly string[]> {
  await requireRights(redis, [
    ["XREAD", "STREAMS", stream, "$"],
    ["XINFO", "GROUPS", stream],
    ["XGROUP", "CREATE", stream, "conveyor", "invalid"],
  ]);
  const info = await serverInfo(redis);
  const mayCount = !await refusalOf(redis, ["XINFO", "STREAM", stream]);
  const canCount = mayCount && !/^[1-6]\./.test(info("redis_version") ?? "");
  return [...canCount ? [] : [cannotCount], ...serverWarnings(info)];
}

/** Throws if a right is missing. Returns warnings. `keys` is the set of idempotency keys. */
export async function checkSink(
  redis: Redis,
  options: RedisSinkOptions,
  keys: string,
): Promise<readonly string[]> {
  const { stream, id, max_length: length, remembered_keys: count } = options;
  await requireRights(redis, [
    ["EVAL", "return 0", 2, stream, keys],
    ["EXISTS", stream, keys],
    ["XADD", stream, "invalid", "name", "value"],
    ["ZRANGE", keys, -1, -1],
    ["ZSCORE", keys, ""],
    ["ZREMRANGEBYRANK", keys, "invalid", "invalid"],
    ...count === 0 ? [] : [["ZADD", keys, "invalid", ""] as const],
    ...length ? [["XTRIM", stream, "MAXLEN", "invalid"] as const] : [],
    ...options.replicas ? [["WAIT", 0, "invalid"] as const] : [],
  ]);
  const info = await serverInfo(redis);
  const warnings = serverWarnings(info);
  if (id && await refusalOf(redis, ["XRANGE", stream, "invalid", "invalid"])) {
    warnings.push(
      'The login may not run XRANGE, so a repeated record with an "id" can become a dead letter: allow it with ACL SETUSER',
    );
  }
  // In a cluster, the name of the keys has a hash tag.
  if (options.replicas === undefined && !info("role") && /\{.+\}/.test(keys)) {
    warnings.push(
      'The login may not run INFO, so the sink waits for no replica, and a failover can drop acked records: set "replicas"',
    );
  }
  if (info("aof_enabled") === "0") {
    warnings.push(
      'Redis has "appendonly no", so its crash drops acked records: set "appendonly yes" and "appendfsync always"',
    );
  }
  return warnings;
}

function serverWarnings(info: (name: string) => string | undefined): string[] {
  const warnings: string[] = [];
  const policy = info("maxmemory_policy");
  if (Number(info("maxmemory")) > 0 && policy?.startsWith("allkeys")) {
    warnings.push(
      `Redis can evict the whole stream, because its "maxmemory-policy" is "${policy}": set it to "noeviction"`,
    );
  }
  if (info("role") === "slave") {
    warnings.push(
      'This Redis is a replica, and the stage must write: set "url" to the primary',
    );
  }
  return warnings;
}

/** Redis checks the right before the arguments, so a command with an invalid argument is a safe test. */
async function requireRights(
  redis: Redis,
  commands: readonly Command[],
): Promise<void> {
  const refusals = await Promise.all(
    commands.map((each) => refusalOf(redis, each)),
  );
  const refusal = refusals.find(Boolean);
  if (refusal) throw refusal;
}

/** The error of Redis if the login may not run the command, or if the server cannot run it. */
function refusalOf(redis: Redis, [name, ...args]: Command): Promise<unknown> {
  return redis.call(name, args).then(() => undefined, (error) => {
    const words = messageOf(error);
    if (!isReply(error) || /^(MOVED|ASK|TRYAGAIN|CLUSTERDOWN) /.test(words)) {
      throw error;
    }
    return /^(NOPERM|ERR unknown command)/.test(words) && error;
  });
}
