/** Defines `kafka`. */
import { readTimestamp } from "../../../../proto/time_text.ts";
import { msOf } from "../../../base/wire_time.ts";
import {
  type Connector,
  driverAt,
  type Spec,
  type Uses,
} from "../../definition.ts";
import {
  address,
  choice,
  group,
  list,
  optional,
  parsed,
  required,
  secret,
  text,
  type ValueOf,
} from "../../option.ts";
import { recordField } from "../../parts/field_option.ts";
import {
  mirrorConflict,
  mirrorFields,
  targetName,
} from "../../parts/mirror_options.ts";
import { tls } from "../../parts/tls_option.ts";
import {
  keyedSchemaFields,
  schemaConflict,
  type SchemaOptions,
  withSchemaUses,
} from "../../schemas/options.ts";

const topicRule = 'must have 1 to 249 letters, digits, ".", "_" and "-"';
const isTopic = (text: string): boolean => /^[\w.-]{1,249}$/.test(text);

const topic = {
  brokers: required(
    list(address),
    "The `host:port` of brokers. One of them must answer.",
  ),
  topic: required(
    text(topicRule, isTopic),
    "The name of the topic.",
  ),
  tls: optional(tls, "Turns TLS on. `{}` is enough.", { unset: "no TLS" }),
  sasl: optional(
    group({
      mechanism: required(
        choice("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"),
        "The mechanism of the login.",
      ),
      username: required(text(), "The user to log in as."),
      password: secret(required(text(), "The password of the user.")),
    }),
    "A login.",
    { unset: "no login" },
  ),
};

const sourceOptions = group({
  ...topic,
  since: optional(
    parsed(
      'must be a time such as "2026-01-31T08:00:00Z"',
      (value) =>
        typeof value === "string" ? msOf(readTimestamp(value)) : undefined,
    ),
    'A partition without a cursor starts at this time: `"2026-01-31T08:00:00Z"`.',
    { unset: "the oldest message" },
  ),
  tombstones: optional(
    choice("keep", "skip"),
    "`skip` drops messages without a value.",
    { default: "keep" },
  ),
  record_type: optional(text(), "The type of all records.", {
    unset: "empty",
    readAs: "",
  }),
  ...keyedSchemaFields,
}, schemaConflict);

const sinkOptions = group({
  ...topic,
  topic: optional(
    text(
      topicRule,
      (text) => isTopic(targetName(text, { schema: "s", name: "t" })),
    ),
    "The name of the topic. For a mirror, a template for the topic of each table.",
    { unset: "required; for a mirror `{{schema}}.{{table}}`", readAs: "" },
  ),
  key: optional(
    recordField,
    "The key of the message, such as `json.customer`.",
    { unset: "the record's key" },
  ),
  compression: optional(
    choice("none", "gzip", "snappy", "lz4", "zstd"),
    "The compression of the messages. The source reads all of these.",
    { default: "none" },
  ),
  idempotency_header: optional(
    text(),
    "The name of a header for the idempotency key, in hex.",
  ),
  ...mirrorFields,
  envelope: optional(
    choice("none", "debezium", "debezium_with_schema"),
    "What a mirror's messages have around the row.",
    { default: "none" },
  ),
  ...keyedSchemaFields,
}, (options) => {
  const { mirror, topic, key, idempotency_header, envelope } = options;
  const conflict = mirrorConflict(options, ["topic", topic], {
    key,
    idempotency_header,
    value_schema: options.value_schema,
  }) ?? schemaConflict(options);
  if (conflict || mirror) return conflict ?? avroMirrorConflict(options);
  if (topic === "") return 'must have "topic", or mirror: true';
  if (topic.includes("{{")) {
    return 'has a template as "topic", which needs mirror: true';
  }
  return envelope === "none"
    ? undefined
    : 'has "envelope", which needs mirror: true';
});

function avroMirrorConflict(
  { registry, key_schema = {}, envelope }: SchemaOptions & { envelope: string },
): string | undefined {
  if (Object.values(key_schema).some((each) => each !== undefined)) {
    return 'must have "key_schema" as {}, because a mirror makes its own schemas';
  }
  return registry && envelope === "debezium_with_schema"
    ? 'has "registry", which keeps the schemas: set envelope: debezium'
    : undefined;
}

export type SourceOptions = ValueOf<typeof sourceOptions>;
export type SinkOptions = ValueOf<typeof sinkOptions>;
export type TopicOptions = Pick<SinkOptions, keyof typeof topic>;

export const kafkaSource: Spec<SourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  uses,
};
export const kafkaSink: Spec<SinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  loadMirror: driverAt(new URL("./mirror/sink.ts", import.meta.url)),
  uses,
  subjectStart: ({ topic }) => topic,
  keyScope: ({ topic, idempotency_header: header }) =>
    header && `the topic "${topic}"`,
};

export const kafka: Connector = {
  name: "kafka",
  summary: "Reads and writes a Kafka topic.",
  libraries: ["@platformatic/kafka"],
  source: kafkaSource,
  sink: kafkaSink,
};

function uses(options: TopicOptions & SchemaOptions): Uses {
  return withSchemaUses(options, { hosts: options.brokers });
}
