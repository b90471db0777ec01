/** Defines `kafka`. */
import { mirrorConflict, mirrorFields } from "../shared/mirror/options.ts";
import type { Breach } from "../../core/topology/faults.ts";
import { plural, wordsBy } from "../../sdk/cursors/words.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import type { Uses } from "../shared/contract/facts.ts";
import { recordField } from "../shared/contract/field_option.ts";
import {
  awsLoginConflict,
  awsLoginFields,
  awsRegion,
  awsUses,
} from "../shared/login/aws_options.ts";
import { oauthField, oauthHosts } from "../shared/login/oauth_option.ts";
import { tls } from "../shared/login/tls_option.ts";
import {
  nameOption,
  templateText,
} from "../shared/placeholders/name_option.ts";
import {
  isRecordTemplate,
  type NameOf,
  namesFor,
} from "../shared/placeholders/record_names.ts";
import { hasPlaceholder } from "../shared/placeholders/template.ts";
import {
  address,
  choice,
  flag,
  type Group,
  group,
  list,
  mapping,
  optional,
  parsed,
  required,
  secret,
  text,
  type ValueOf,
  type ValuesOf,
} from "../shared/contract/option.ts";
import {
  type Loop,
  loopBy,
  serverAt,
} from "../shared/contract/data_location.ts";
import {
  keyedSchemaFields,
  schemaConflict,
  type SchemaOptions,
  subjectConflict,
  withSchemaUses,
} from "../shared/schemas/options.ts";
import { startMsOf, startTimeRule } from "../shared/source/start_time.ts";
import { deleteRule, messageTime } from "./message_options.ts";
import type { Throttle } from "./throttle.ts";
import { isTopic, readsTopic, topicNaming, topicRule } from "./topic_names.ts";
import type { Input } from "../shared/contract/input.ts";
import { collectMessages } from "../shared/source/collect_option.ts";
import { topicPlaces } from "./topic_cursors.ts";

const pattern = text(
  'must be a topic, or a pattern such as "orders.*"',
  (text) => isTopic(text.replaceAll("*", "_")),
);

const cluster = {
  brokers: required(
    list(address),
    "The `host:port` of brokers. One of them must answer.",
  ),
  tls: optional(tls, "Turns TLS on. `{}` is enough.", { unset: "no TLS" }),
  verify_hostname: optional(
    flag,
    "With `false`, any certificate that `tls.ca` has signed is accepted, as Heroku needs.",
    { default: true },
  ),
  sasl: optional(
    group({
      mechanism: required(
        choice("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"),
        "The mechanism of the login.",
      ),
      username: required(text(), "The user to log in as."),
      password: secret(required(text(), "The password of the user.")),
    }),
    "A login with a password.",
    { unset: "no login" },
  ),
  oauth: oauthField,
  oauth_extensions: secret(optional(
    mapping(text("must be a text of ASCII", (text) => /^[ -~]+$/.test(text))),
    "What the broker gets with each token, such as `logicalCluster`.",
  )),
  msk_iam: optional(
    group({
      region: required(awsRegion, "The region of the cluster."),
      ...awsLoginFields,
    }, (login) => awsLoginConflict(login)),
    "Logs in to Amazon MSK with keys or a role.",
  ),
};

function loginConflict(options: ValuesOf<typeof cluster>): Breach | undefined {
  const logins = (["sasl", "oauth", "msk_iam"] as const)
    .filter((name) => options[name]);
  if (logins.length > 1) {
    const found = `"${logins.join('" and "')}"`;
    return { rule: "must have at most one login", found };
  }
  if (options.msk_iam && !options.tls) {
    return 'has "msk_iam", which needs "tls": add tls: {}';
  }
  if (!options.verify_hostname && !options.tls?.ca) {
    return 'has verify_hostname: false, which needs "ca" in "tls"';
  }
  if (options.oauth_extensions && !options.oauth) {
    return 'has "oauth_extensions", which needs "oauth"';
  }
  const name = [...options.oauth_extensions?.keys() ?? []]
    .find((name) => name === "auth" || !/^[A-Za-z]+$/.test(name));
  const rule =
    'must have names of letters other than "auth" in "oauth_extensions"';
  return name === undefined ? undefined : { rule, found: `"${name}"` };
}

const sourceOptions = group({
  ...cluster,
  topic: optional(text(topicRule, isTopic), "The name of the topic.", {
    unset: "required without `topics`",
    readAs: "",
  }),
  topics: optional(
    list(pattern),
    "In place of `topic`: names and patterns. `*` stands for any text.",
  ),
  exclude: optional(
    list(pattern),
    "Names and patterns that `topics` leaves out.",
  ),
  group: optional(
    text("must have 1 to 255 characters", (text) => /^.{1,255}$/.test(text)),
    "A consumer group. A partition without a cursor starts at its offset, and the source commits to it.",
  ),
  since: optional(
    parsed(startTimeRule, startMsOf),
    'A partition without a cursor starts at this time: `"2026-01-31T08:00:00Z"`.',
    { unset: "the oldest message" },
  ),
  tombstones: optional(
    choice("keep", "skip"),
    "`skip` drops messages without a value.",
    { default: "keep" },
  ),
  collect: collectMessages,
  record_type: optional(text(), "The type of all records.", {
    unset: "empty",
    readAs: "",
  }),
  ...keyedSchemaFields,
}, (options) => {
  if ((options.topic === "") === (options.topics === undefined)) {
    return 'must have either "topic" or "topics"';
  }
  return options.exclude && !options.topics
    ? 'has "exclude", which needs "topics"'
    : loginConflict(options) ?? schemaConflict(options);
});

const givenSinkOptions = group({
  ...cluster,
  topic: optional(
    nameOption(templateText(topicRule, isTopic)),
    "The topic. It can have [placeholders](../connectors.md#placeholders): `shop.{{json.kind}}`.",
    { unset: "required; for a mirror `{{schema}}.{{table}}`", readAs: "" },
  ),
  key: optional(
    recordField,
    "The key of the message, such as `json.customer`.",
    { unset: "the record's key" },
  ),
  keyless: optional(
    choice("together", "spread"),
    "Records without a key stay `together` and in order, or go to all partitions in turn.",
    { default: "together" },
  ),
  timestamp: optional(
    messageTime,
    "The time of the message: `event_time`, `now`, or a part of the record such as `json.created_at`.",
    { unset: "`event_time`, or `now` if that is older than the retention" },
  ),
  deletes: optional(
    deleteRule,
    "With `tombstone`, a record that is a delete loses its value.",
    { default: "message" },
  ),
  compression: optional(
    choice("none", "gzip", "snappy", "lz4", "zstd"),
    "The compression of the messages. The source reads all of these.",
    { default: "none" },
  ),
  idempotent: optional(
    flag,
    "`false` is for clusters without idempotent producers, such as Confluent's Freight. A retry can then repeat messages.",
    { default: true },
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
  constant_columns: optional(
    choice("copy", "omit"),
    "With `omit`, a mirror sends no rows for a new column with a constant default.",
    { default: "copy" },
  ),
  ...keyedSchemaFields,
}, (options) => {
  const { mirror, topic, key, idempotency_header, envelope } = options;
  const conflict = mirrorConflict(options, ["topic", topic], {
    key,
    idempotency_header,
    value_schema: options.value_schema,
    keyless: options.keyless !== "together",
    timestamp: (options.timestamp ?? "event_time") !== "event_time",
    deletes: options.deletes,
    idempotent: !options.idempotent,
  }) ?? loginConflict(options) ?? schemaConflict(options);
  if (conflict || mirror) return conflict ?? avroMirrorConflict(options);
  if (topic === "") return 'must have "topic", or mirror: true';
  if (envelope !== "none") return 'has "envelope", which needs mirror: true';
  if (options.constant_columns !== "copy") {
    return 'has "constant_columns", which needs mirror: true';
  }
  return subjectConflict(["topic", topic], options);
});

/** A schema changes the payload. The host lets each option that is a function read the record before that. */
const sinkOptions: Group<SinkOptions> = {
  type: givenSinkOptions.type,
  read: (value, path, faults) => {
    const options = givenSinkOptions.read(value, path, faults);
    if (!isRecordTemplate(options?.topic ?? "")) return options;
    return { ...options, topicOf: namesFor(options.topic, topicNaming) };
  },
};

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
export type SinkOptions = ValueOf<typeof givenSinkOptions> & {
  /** Set if `topic` has parts of the record. */
  readonly topicOf?: NameOf;
};
export type TopicOptions = ValuesOf<typeof cluster> & {
  /** The topic that errors name. */
  readonly topic: string;
  /** Set by `withTokens`. */
  readonly tokens?: Tokens | undefined;
  /** Set by the driver of a running stage. */
  readonly throttle?: Throttle | undefined;
};

/** The tokens of a login. All connections of a stage share them. */
export interface Tokens {
  /** Rejects with Unavailable or FailedPrecondition. */
  get(): Promise<{ readonly value: string }>;
  refused(token: { readonly value: string }): void;
  close?(): Promise<void>;
}

export const kafkaSource: Spec<SourceOptions> = {
  options: sourceOptions,
  removed: { repeated_names: "all values of a header arrive" },
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: (options) => ({
    uses: uses(options),
    ...options.topics
      ? { subjectMetadata: "kafka.topic" }
      : { subjectStart: options.topic },
    input: inputOf(options),
    readsPart: options.group &&
      'goes on at the offsets of its consumer group. Remove "group"',
    reads: {
      servers: options.brokers.map(serverAt),
      loopWith: ({ name }) => loopWith(options, name),
    },
  }),
  words: wordsBy(
    [/^kafka:.*@[-\d~.]+:(\d+)$/, (offset) => `at offset ${offset}`],
    [/^([\w.-]+=kafka:.*)$/, topicsWords],
  ),
  places: topicPlaces,
  // Only an id from the brokers has hyphens.
  keysNeed: (cursor) =>
    /(^|=)kafka:[\da-f]+:/.test(cursor)
      ? "it began with brokers that gave no topic ids, and an upgrade adds them"
      : undefined,
};
export const kafkaSink: Spec<SinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  loadMirror: driverAt(new URL("./mirror/sink.ts", import.meta.url)),
  facts: (options) => ({
    uses: uses(options),
    writes: { servers: options.brokers.map(serverAt), name: options.topic },
    subjectStart: options.topic,
    writesMetadata: true,
    keyScope: options.idempotency_header && `the topic "${options.topic}"`,
  }),
};

export const kafka: Connector = {
  name: "kafka",
  summary: "Reads and writes Kafka topics.",
  source: kafkaSource,
  sink: kafkaSink,
  peek: { without: ["group"] },
};

function uses(options: TopicOptions & SchemaOptions): Uses {
  const { brokers, oauth, msk_iam } = options;
  const { hosts = [], paths = [] } = msk_iam ? awsUses(msk_iam) : {};
  return withSchemaUses(options, {
    hosts: [...brokers, ...oauthHosts(oauth), ...hosts],
    paths,
  });
}

function inputOf(options: SourceOptions): Input {
  const { brokers, topic, topics, exclude = [], group, since } = options;
  return {
    servers: brokers.map(serverAt),
    kind: "topic",
    names: topics ?? [topic],
    excluded: topics && exclude,
    start: {
      since: Number.isFinite(since)
        ? new Date(since!).toISOString()
        : undefined,
      group,
    },
    keeper: group && `consumer group "${group}"`,
  };
}

/** A template is tried with its placeholders as text, which only a `*` matches. */
function loopWith(source: SourceOptions, topic: string): Loop | false {
  if (topic === "{{metadata.kafka.topic}}") return loopBy("topic", topic);
  if (!readsTopic(source, topic)) return false;
  const isCertain = !hasPlaceholder(topic);
  return source.topics
    ? { wayOut: 'add the topics of the sink to "exclude"', isCertain }
    : loopBy("topic", topic, isCertain);
}

function topicsWords(entries: string): string {
  const places = entries.split(" ").map((entry) =>
    entry.replace(/^(.*)=.*:(\d+)$/, "$2 of $1")
  );
  const more = places.splice(3).length;
  return `at offset ${places.join(", ")}${
    more > 0 ? `, and in ${plural(more, "more topic")}` : ""
  }`;
}
