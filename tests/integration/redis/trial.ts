/** Gives each test of the `redis` drivers its own server. */
import {
  redisSink,
  redisSource,
} from "../../../lib/connectors/redis/definition.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { redisMissing, RedisServer } from "../../fixtures/servers/redis.ts";

export const sinkOptions = ({ url }: RedisServer, more = {}) =>
  optionsOf(redisSink, { url, stream: "orders", ...more });
export const sourceOptions = ({ url }: RedisServer, more = {}) =>
  optionsOf(redisSource, { url, stream: "orders", ...more });

export function test(
  name: string,
  body: (server: RedisServer) => Promise<void>,
): void {
  testOrSkip(redisMissing, name, async () => {
    await using server = await RedisServer.start();
    await body(server);
  });
}
