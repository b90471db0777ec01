/** Finds at `apply` what would stop a stage or lose its records. No command here changes a key. */
import type { Redis } from "ioredis";
import { lookup } from "node:dns/promises";
import { bareHost } from "../../base/address_forms.ts";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import { hostOf } from "../shared/contract/option.ts";
import { hasReference } from "../shared/secrets/secret_references.ts";
import { isReply, serverInfo } from "./connection.ts";
import {
  type RedisOptions,
  redisPort,
  type RedisSinkOptions,
} from "./definition.ts";
import { addressOf, nodeAddresses } from "./redirect.ts";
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

/**
 * Finds a sink that reaches the stream of its source through another node. The options alone cannot
 * show that. Throws FailedPrecondition. Secrets in `sinks` are not resolved.
 */
export async function requireNoLoop(
  redis: Redis,
  { stream, url }: RedisOptions,
  sinks: readonly RedisOptions[],
): Promise<void> {
  const written = sinks.filter((sink) => sink.stream === stream)
    .flatMap(givenAddresses);
  if (written.length === 0) return;
  const lines = await redis.cluster("NODES").catch((error) => {
    // The server is in no cluster, or the login lacks the right.
    if (!isReply(error)) throw error;
    return "";
  });
  const nodes = nodeAddresses(`${lines}`, hostOf(url, redisPort));
  for (const address of nodes.length > 0 ? written : []) {
    const forms = await formsOf(address);
    if (!forms.some((form) => nodes.includes(form))) continue;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `The sink writes into its own source, because ${address} is a node of the same Redis Cluster. So each record would come back without end: choose another "stream" than ${
        quote(stream)
      }`,
    );
  }
}

function givenAddresses({ url, nodes = [] }: RedisOptions): string[] {
  const bare = url.replace(/(?<=:\/\/).*@/, "");
  return [...URL.canParse(bare) ? [hostOf(bare, redisPort)] : [], ...nodes]
    .filter((address) => !hasReference(address));
}

/** A cluster usually knows its nodes by their IP addresses, and a user by their names. */
async function formsOf(address: string): Promise<string[]> {
  const colon = address.lastIndexOf(":");
  const port = Number(address.slice(colon + 1));
  const found = await lookup(bareHost(address.slice(0, colon)), { all: true })
    .catch(() => []);
  return [address, ...found.map((ip) => addressOf(ip.address, port, address))];
}
