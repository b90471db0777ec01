/** Connects to Redis, and translates the errors of its library. */
import { Redis } from "ioredis";
import { bareHost } from "../../../base/address_forms.ts";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { hostOf } from "../../option.ts";
import { redisSilenceMs } from "../../limits.ts";
import { Redialer } from "../../parts/redialer.ts";
import { type RedisOptions, redisPort } from "./definition.ts";

const needsOperator =
  /^(NOAUTH|WRONGPASS|NOPERM|WRONGTYPE|MOVED|CROSSSLOT|ERR (?!max number))|certificate|^URI malformed/i;

/** The way out for errors of Redis, by their first word. */
const advice: Readonly<Record<string, string>> = {
  NOAUTH: 'set "password"',
  WRONGPASS: 'check "username" and "password"',
  NOPERM: "allow it with ACL SETUSER",
  MOVED: "Redis Cluster is not supported",
  CROSSSLOT: "Redis Cluster is not supported",
  READONLY: 'set "url" to the primary',
  OOM: 'raise "maxmemory", or set "max_length"',
};

export function redisConnection(options: RedisOptions): Redialer<Redis> {
  return new Redialer({
    dial: () => dial(options),
    isOpen: ({ status }) => status === "ready",
    close: closeRedis,
    // After a failover, the same name can lead to the new primary.
    isUseless: (error) => messageOf(error).startsWith("READONLY"),
    explain: (error) =>
      new ConveyorError(
        needsOperator.test(messageOf(error))
          ? Code.FailedPrecondition
          : Code.Unavailable,
        `Cannot use stream ${quote(options.stream)} of Redis at ${
          hostOf(options.url, redisPort)
        }: ${reasonOf(messageOf(error))}`,
      ),
  });
}

function reasonOf(words: string): string {
  if (/^(Connection is closed|Stream isn't writeable)/.test(words)) {
    return "the connection was closed, or the server did not answer in time";
  }
  const wayOut = advice[words.split(" ", 1)[0]!];
  return wayOut ? `${words.replace(/\.$/, "")}; ${wayOut}` : words;
}

/** True if Redis has answered with this error. */
export function isReply(error: unknown): boolean {
  return error instanceof Error && error.name === "ReplyError";
}

/** Returns the fields of INFO. All are undefined if the login lacks that right. */
export async function serverInfo(
  redis: Redis,
): Promise<(name: string) => string | undefined> {
  const info = await redis.info().catch((error) => {
    if (!isReply(error)) throw error;
    return "";
  });
  return (name) => new RegExp(`^${name}:(\\S+)`, "m").exec(info)?.[1];
}

async function dial(
  { url, username, password, tls }: RedisOptions,
): Promise<Redis> {
  // The library would read any of its options from the query of a URL, such as another host.
  const parts = new URL(url);
  const redis = new Redis({
    host: bareHost(parts.hostname),
    port: Number(parts.port || redisPort),
    username: username ?? decodeURIComponent(parts.username),
    password: password ?? decodeURIComponent(parts.password),
    ...(tls || parts.protocol === "rediss:") && { tls: { ...tls } },
    protocol: 2,
    lazyConnect: true,
    retryStrategy: null,
    enableOfflineQueue: false,
    enableReadyCheck: false,
    disableClientInfo: true,
    connectTimeout: redisSilenceMs,
    socketTimeout: redisSilenceMs,
    disconnectTimeout: 0,
  });
  // Only this event has the reason why a connection failed.
  let cause: unknown;
  redis.on("error", (error) => cause ??= error);
  try {
    await redis.connect();
    // With its option "db", the library stays in database 0 if the number is wrong.
    if (parts.pathname.length > 1) await redis.select(parts.pathname.slice(1));
    return redis;
  } catch (error) {
    await closeRedis(redis);
    throw cause ?? error;
  }
}

export async function closeRedis(redis: Redis): Promise<void> {
  if (redis.status === "end") return;
  const ended = new Promise((resolve) => redis.once("end", resolve));
  redis.disconnect();
  await ended;
}

/** True if the stream exists. Throws FailedPrecondition if the key has another type. */
export async function hasStream(
  redis: Redis,
  stream: string,
): Promise<boolean> {
  const type = await redis.type(stream);
  if (type === "stream" || type === "none") return type === "stream";
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use the key ${
      quote(stream)
    } of Redis: it must be a stream, found a ${type}`,
  );
}
