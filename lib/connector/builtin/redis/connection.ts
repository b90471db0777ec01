/** Connects to Redis, and translates the errors of its library. */
import { Redis } from "ioredis";
import { bareHost } from "../../../base/address_forms.ts";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { hostOf } from "../../option.ts";
import { redisSilenceMs } from "../../limits.ts";
import { Redialer } from "../../parts/redialer.ts";
import { type RedisOptions, redisPort } from "./definition.ts";

const needsOperator =
  /^(NOAUTH|WRONGPASS|NOPERM|WRONGTYPE|MOVED|ERR (?!max number))|certificate|^URI malformed/i;

export function redisConnection(options: RedisOptions): Redialer<Redis> {
  return new Redialer({
    dial: () => dial(options),
    isOpen: ({ status }) => status === "ready",
    close,
    explain: (error) =>
      new ConveyorError(
        needsOperator.test(messageOf(error))
          ? Code.FailedPrecondition
          : Code.Unavailable,
        `Cannot use stream ${quote(options.stream)} of Redis at ${
          hostOf(options.url, redisPort)
        }: ${messageOf(error)}`,
      ),
  });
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
    await close(redis);
    throw cause ?? error;
  }
}

async function close(redis: Redis): Promise<void> {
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
