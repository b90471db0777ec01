/** The options of `redis`. */
import type { Spec, StageName, Uses } from "../../contract.ts";
import {
  group,
  hostOf,
  integer,
  optional,
  text,
  url,
  type ValueOf,
} from "../../option.ts";
import { redisRememberedKeys } from "../../limits.ts";
import { loginFields } from "../../parts/login_option.ts";
import { recordField, recordFields } from "../record_field.ts";
import { tls } from "../../parts/tls_option.ts";

export const redisPort = 6379;

const fields = {
  url: url("redis", "rediss"),
  ...loginFields,
  tls: optional(tls),
  stream: text(),
};

const sourceOptions = group({ ...fields, record_type: optional(text(), "") });

const sinkOptions = group({
  ...fields,
  fields: optional(recordFields),
  id: optional(recordField),
  max_length: optional(integer(1, Number.MAX_SAFE_INTEGER)),
  remembered_keys: optional(integer(0, 100_000_000), redisRememberedKeys),
});

export type RedisOptions = Pick<RedisSourceOptions, keyof typeof fields>;
export type RedisSourceOptions = ValueOf<typeof sourceOptions>;
export type RedisSinkOptions = ValueOf<typeof sinkOptions>;

export const redisSource: Spec<RedisSourceOptions> = {
  options: sourceOptions,
  uses,
  creates: ({ stream }, stage) =>
    `consumer group "${groupPrefix(stage)}…" of Redis stream "${stream}"`,
};

export const redisSink: Spec<RedisSinkOptions> = {
  options: sinkOptions,
  uses,
  creates: ({ stream }, stage) => `Redis key "${keysName(stream, stage)}"`,
};

function uses({ url }: RedisOptions): Uses {
  return { hosts: [hostOf(url, redisPort)] };
}

/** A source marks its stream with a consumer group. This is the prefix of the group's name. */
export function groupPrefix({ pipelineId, stageId }: StageName): string {
  return `conveyor:${encodeURIComponent(pipelineId)}:${
    encodeURIComponent(stageId)
  }:`;
}

/** The sorted set in which a sink keeps the latest idempotency keys. */
export function keysName(
  stream: string,
  { pipelineId, stageId }: StageName,
): string {
  return `${stream}:conveyor:${pipelineId}/${stageId}`;
}
