/** Connects to one Redis server, and translates the errors of its library. */
import { Redis } from "ioredis";
import { requireCertificateCheck } from "../../base/certificate_check.ts";
import { bareHost } from "../../base/address_forms.ts";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import { Redialer } from "../shared/connection/redialer.ts";
import type { RedisOptions } from "./definition.ts";

/** Time without an answer from Redis after which the connection is replaced. */
const redisSilenceMs = 10_000;

const needsOperator =
  /^(NOAUTH|WRONGPASS|NOPERM|WRONGTYPE|ERR (?!max number))|certificate|--allow-net|^URI malformed/i;

/** The way out for errors of Redis, by their first word. */
const advice: Readonly<Record<string, string>> = {
  NOAUTH: 'set "password"',
  WRONGPASS: 'check "username" and "password"',
  NOPERM: "allow it with ACL SETUSER",
  TRYAGAIN: 'if this lasts, finish the move with "redis-cli --cluster fix"',
  READONLY: 'set "url" to the primary',
  OOM: 'raise "maxmemory", or set "max_length"',
};

/** `address` is a `host:port`. `prepare` runs for each new connection. */
export function nodeConnection(
  options: RedisOptions,
  address: string,
  prepare?: (redis: Redis) => void,
): Redialer<Redis> {
  return new Redialer({
    dial: () => dial(options, address, prepare),
    isOpen: ({ status }) => status === "ready",
    close: closeRedis,
    // After a failover, the same name can lead to the new primary.
    isUseless: (error) => messageOf(error).startsWith("READONLY"),
    explain: (error) =>
      new NodeError(
        needsOperator.test(messageOf(error))
          ? Code.FailedPrecondition
          : Code.Unavailable,
        `Cannot use stream ${quote(options.stream)} of Redis at ${address}: ${
          reasonOf(messageOf(error))
        }`,
        isReply(error) ? messageOf(error) : undefined,
      ),
  });
}

/** A failed command. It does not keep the library's error, which can have the password. */
export class NodeError extends ConveyorError {
  /** The words of Redis. Undefined if it did not answer. */
  readonly reply: string | undefined;

  constructor(code: Code, message: string, reply: string | undefined) {
    super(code, message);
    this.reply = reply;
  }
}

function reasonOf(words: string): string {
  if (/^(Connection is closed|Stream isn't writeable)/.test(words)) {
    return "the connection was closed, or the server did not answer in time";
  }
  if (words.includes("--allow-net")) {
    return "connectors may not use this node; add it to --connector-hosts and --allow-net";
  }
  if (/altnames|not valid for name|NotValidForName/.test(words)) {
    return `${words}; if the certificates of a cluster have names, set "cluster-announce-hostname" and "cluster-preferred-endpoint-type hostname" on each node`;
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
  ...sections: string[]
): Promise<(name: string) => string | undefined> {
  const info = await redis.info(...sections).catch((error) => {
    if (!isReply(error)) throw error;
    return "";
  });
  return (name) => new RegExp(`^${name}:(\\S+)`, "m").exec(info)?.[1];
}

async function dial(
  { url, username, password, tls }: RedisOptions,
  address: string,
  prepare: ((redis: Redis) => void) | undefined,
): Promise<Redis> {
  // The library would read any of its options from the query of a URL, such as another host.
  const parts = new URL(url);
  const colon = address.lastIndexOf(":");
  const hasTls = tls !== undefined || parts.protocol === "rediss:";
  if (hasTls) requireCertificateCheck();
  const redis = new Redis({
    host: bareHost(address.slice(0, colon)),
    port: Number(address.slice(colon + 1)),
    username: username ?? decodeURIComponent(parts.username),
    password: password ?? decodeURIComponent(parts.password),
    ...hasTls && { tls: { ...tls } },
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
    prepare?.(redis);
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
