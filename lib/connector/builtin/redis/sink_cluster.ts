/** What the sink does differently in a Redis Cluster: the name of its keys, and the wait for replicas. */
import type { Redis } from "ioredis";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import type { StageName } from "../../contract.ts";
import { serverInfo } from "./connection.ts";
import { keysName } from "./definition.ts";
import { redisReplicaMs } from "./limits.ts";

/**
 * The name of the sink's idempotency keys. A script can only use keys of one slot. So in a cluster the
 * stream's name becomes the hash tag, unless that name has a tag already.
 */
export async function keysOf(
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
export async function replicasOnline(redis: Redis): Promise<number> {
  const info = await serverInfo(redis, "replication");
  return Array.from({ length: Number(info("connected_slaves") ?? 0) })
    .filter((_, n) => info(`slave${n}`)?.includes("state=online")).length;
}

/** Resolves when `count` replicas have all writes of this connection. A failover then loses none. */
export async function replicated(redis: Redis, count: number): Promise<void> {
  const found = await redis.wait(count, redisReplicaMs);
  if (found >= count) return;
  throw new ConveyorError(
    Code.Unavailable,
    `Only ${found} of ${count} replicas of Redis confirmed the batch within ${redisReplicaMs} ms: repair the others, or lower "replicas"`,
  );
}
