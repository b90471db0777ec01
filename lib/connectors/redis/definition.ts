/** Defines `redis`. */
import type { StageName } from "../shared/contract/contract.ts";
import { wordsBy } from "../../sdk/cursors/words.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import type { Uses } from "../shared/contract/facts.ts";
import {
  hasIdempotencyKey,
  recordField,
  recordFields,
} from "../shared/contract/field_option.ts";
import { loginFields } from "../shared/login/login_option.ts";
import { tls } from "../shared/login/tls_option.ts";
import {
  address,
  group,
  hostOf,
  integer,
  list,
  optional,
  required,
  text,
  url,
  type ValueOf,
} from "../shared/contract/option.ts";
import { loopBy, serverOf } from "../shared/contract/data_location.ts";
import {
  hasSchema,
  schemaConflict,
  schemaFields,
  type SchemaOptions,
  withSchemaUses,
} from "../shared/schemas/options.ts";
import { collectMessages } from "../shared/source/collect_option.ts";
import { redisRememberedKeys } from "./limits.ts";

export const redisPort = 6379;

const fields = {
  url: required(
    url("redis", "rediss"),
    "`redis://user:password@host:port/database`, or `rediss://` for TLS.",
  ),
  nodes: optional(
    list(address),
    "Further nodes of a Redis Cluster, or further Sentinels, as `host:port`, for a start while `url` is down.",
  ),
  sentinel: optional(
    group({
      master: required(
        text(),
        "The name under which the Sentinels know the primary.",
      ),
      ...loginFields,
    }),
    "`url` and `nodes` name [Sentinels](#sentinel). The login in this mapping is for the Sentinels.",
  ),
  username: { ...loginFields.username, unset: "from `url`" },
  password: { ...loginFields.password, unset: "from `url`" },
  tls: optional(tls, "Turns TLS on. `{}` is enough."),
  stream: required(text(), "The key of the stream."),
};

const sourceOptions = group({
  ...fields,
  record_type: optional(text(), "The type of a record whose entry sets none.", {
    unset: "empty",
    readAs: "",
  }),
  collect: collectMessages,
  ...schemaFields,
}, schemaConflict);

const sinkOptions = group(
  {
    ...fields,
    fields: optional(
      recordFields,
      "The fields of an entry. Missing parts are left out.",
      { unset: "the whole record" },
    ),
    id: optional(
      recordField,
      "The entry's id: `json.number`, `metadata.redis.id`.",
      { unset: "chosen by Redis" },
    ),
    max_length: optional(
      integer(1, Number.MAX_SAFE_INTEGER),
      "Deletes the oldest entries above this length, read or not.",
      { unset: "no limit" },
    ),
    remembered_keys: optional(
      integer(0, 100_000_000),
      "How many of the latest idempotency keys Redis keeps. 0 keeps none.",
      { unset: `${redisRememberedKeys}, or fewer in a small Redis` },
    ),
    replicas: optional(
      integer(0, 100),
      "How many replicas must have a record before it is settled.",
      {
        unset: "all that are online in a cluster or for Sentinel, otherwise 0",
      },
    ),
    ...schemaFields,
  },
  (options) =>
    options.fields && hasSchema(options)
      ? 'has "fields", but a schema needs the whole record: remove one of them'
      : schemaConflict(options),
);

export type RedisOptions = Pick<RedisSourceOptions, keyof typeof fields>;
export type RedisSourceOptions = ValueOf<typeof sourceOptions>;
export type RedisSinkOptions = ValueOf<typeof sinkOptions>;

export const redisSource: Spec<RedisSourceOptions> = {
  options: sourceOptions,
  removed: { repeated_names: "all values of a field arrive" },
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: (options, stage) => ({
    uses: uses(options),
    subjectStart: options.stream,
    creates: `consumer group "${
      groupPrefix(stage)
    }…" of Redis stream "${options.stream}"`,
    input: {
      servers: [serverOf(options.url, redisPort), ...options.nodes ?? []],
      kind: "stream",
      names: [options.stream],
    },
    reads: {
      servers: [serverOf(options.url, redisPort)],
      loopWith: ({ name }) => name === options.stream && loopBy("stream", name),
    },
  }),
  words: wordsBy(
    [/^redis \S+ 0-0\b/, () => "at the start of the stream"],
    [
      /^redis \S+ (\d+)-18446744073709551615/,
      (ms) => `at id ${BigInt(ms) + 1n}-0`,
    ],
    [/^redis \S+ (\d+-\d+)/, (id) => `after entry ${id}`],
  ),
};

export const redisSink: Spec<RedisSinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: (options, stage) => {
    const { url, stream, fields } = options;
    const keys = `Redis key "${keysName(stream, stage)}"`;
    return {
      uses: uses(options),
      creates: keys,
      writes: { servers: [serverOf(url, redisPort)], name: stream },
      subjectStart: stream,
      writesMetadata: fields === undefined,
      replacesBy: [],
      keyScope: `the ${
        hasIdempotencyKey(fields) ? `stream "${stream}"` : keys
      }`,
    };
  },
};

export const redis: Connector = {
  name: "redis",
  summary: "Reads and writes a Redis stream.",
  libraries: ["ioredis"],
  explanations: [{
    text: "The server is not Redis: check the port",
    phrases: [/Unknown RESP type/],
  }],
  source: redisSource,
  sink: redisSink,
};

function uses(options: RedisOptions & SchemaOptions): Uses {
  const hosts = [hostOf(options.url, redisPort), ...options.nodes ?? []];
  return withSchemaUses(options, { hosts });
}

/** A source marks its stream with a consumer group. This is the prefix of the group's name. */
export function groupPrefix({ pipelineId, stageId }: StageName): string {
  return `conveyor:${encodeURIComponent(pipelineId)}:${
    encodeURIComponent(stageId)
  }:`;
}

export function isSourceGroup(name: string): boolean {
  return /^conveyor:[^:]+:[^:]+:/.test(name);
}

/** The sorted set in which a sink keeps the latest idempotency keys. */
export function keysName(
  stream: string,
  { pipelineId, stageId }: StageName,
): string {
  return `${stream}:conveyor:${pipelineId}/${stageId}`;
}
