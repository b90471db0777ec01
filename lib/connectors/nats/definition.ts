/** Defines `nats`. */
import { storedAt, wordsBy } from "../../sdk/cursors/words.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import { recordField } from "../shared/contract/field_option.ts";
import { loginConflict, loginFields } from "../shared/login/login_option.ts";
import { tls } from "../shared/login/tls_option.ts";
import { nameOption } from "../shared/placeholders/name_option.ts";
import {
  isRecordTemplate,
  type NameOf,
  namesFor,
  type Naming,
  percentEscape,
} from "../shared/placeholders/record_names.ts";
import { recordValue } from "../shared/placeholders/record_values.ts";
import { filledIn, interleaved } from "../shared/placeholders/template.ts";
import {
  address,
  type Group,
  group,
  list,
  optional,
  required,
  secret,
  text,
  type ValueOf,
  type ValuesOf,
} from "../shared/contract/option.ts";
import {
  schemaConflict,
  schemaFields,
  subjectConflict,
  withSchemaUses,
} from "../shared/schemas/options.ts";
import { natsSubjectCharsMax } from "./limits.ts";
import { serverAt } from "../shared/contract/data_location.ts";
import { collectMessages } from "../shared/source/collect_option.ts";

/** The options that `nats` shares with the durable buffer. */
export const connectionFields = {
  servers: required(
    list(address),
    "The `host:port` of each server. The connector dials no others.",
  ),
  ...loginFields,
  token: secret(optional(text(), "A login by token.")),
  credentials: secret(
    optional(
      text(),
      'The text of a `.creds` file: `"${file:/run/secrets/nats.creds}"`.',
    ),
  ),
  tls: optional(tls, "Requires TLS. `{}` is enough.", {
    unset: "if the server offers it",
  }),
};

export type ConnectionOptions = ValuesOf<typeof connectionFields>;

export const natsLibraries = ["@nats-io/jetstream", "@nats-io/transport-node"];

export function connectionConflict(
  { username, password, token, credentials }: ConnectionOptions,
): string | undefined {
  return [username, token, credentials].filter(Boolean).length > 1
    ? 'must have only one of "username", "token" and "credentials"'
    : loginConflict({ username, password });
}

export const streamName = text(
  'must be a name of up to 200 letters, digits, "-" and "_"',
  (name) => /^[\w-]{1,200}$/.test(name),
);

export const subjectRule =
  `must be a subject such as "orders.paid", of at most ${natsSubjectCharsMax} characters, without spaces and wildcards`;

/** True if a message can be published to this subject. */
export function isSubject(subject: string): boolean {
  return subject.length <= natsSubjectCharsMax &&
    subject.split(".").every((token) => /^[^\s\p{Cc}*>]+$/u.test(token));
}

const sourceOptions = group({
  ...connectionFields,
  stream: required(streamName, "The stream. Its retention must be `limits`."),
  record_type: optional(text(), "The type of all records.", {
    unset: "the subject",
  }),
  subject: optional(
    text(
      'must be a subject such as "orders.paid", "orders.*" or "orders.>"',
      (filter) => isSubject(filter.replace(/(?<=^|\.)(\*(?=\.|$)|>$)/g, "x")),
    ),
    "Reads only these subjects. `*` and `>` are wildcards.",
    { default: ">" },
  ),
  collect: collectMessages,
  ...schemaFields,
}, (options) => connectionConflict(options) ?? schemaConflict(options));

const givenSinkOptions = group(
  {
    ...connectionFields,
    subject: required(
      nameOption(
        text(subjectRule, (subject) => isSubject(filledIn(subject, () => "0"))),
      ),
      "The subject of the messages, which can have [placeholders](../connectors.md#placeholders). A stream must have it.",
    ),
    subject_suffix: optional(
      recordField,
      "Follows `subject` after a dot: `type`, `json.country`.",
    ),
    ...schemaFields,
  },
  (options) =>
    connectionConflict(options) ?? schemaConflict(options) ??
      subjectConflict(["subject", options.subject], options),
);

/** A schema changes the payload. The host lets each option that is a function read the record before that. */
const sinkOptions: Group<NatsSinkOptions> = {
  type: givenSinkOptions.type,
  read: (value, path, faults) => {
    const options = givenSinkOptions.read(value, path, faults);
    if (!isRecordTemplate(options?.subject ?? "")) return options;
    return { ...options, subjectOf: namesFor(options.subject, subjectNaming) };
  },
};

/** A value stays inside one token, and cannot begin a subject of the server, such as `$JS`. */
const subjectNaming: Naming = {
  noun: "subject",
  compose: (texts, values) =>
    interleaved(
      texts,
      values.map((value) => value.replace(/[%.]|^\$/g, percentEscape)),
    ),
  brokenRule: (name) => isSubject(name) ? undefined : subjectRule,
};

export type NatsSourceOptions = ValueOf<typeof sourceOptions>;
export type NatsSinkOptions = ValueOf<typeof givenSinkOptions> & {
  /** Set if `subject` has parts of the record. */
  readonly subjectOf?: NameOf;
};

/** Matches all subjects that a sink writes. */
export function filterOf({ subject, subject_suffix }: NatsSinkOptions): string {
  const filter = filledIn(subject, (name) => recordValue(name) && "*")
    .replace(/[^.]*\*[^.]*/g, "*");
  return subject_suffix ? `${filter}.>` : filter;
}

/** Only the server knows the subjects of a stream, so the driver finds a loop. */
export const natsSource: Spec<NatsSourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: (options) => ({
    uses: withSchemaUses(options, { hosts: options.servers }),
    input: {
      servers: options.servers.map(serverAt),
      kind: "stream",
      names: [
        options.subject === ">"
          ? options.stream
          : `${options.stream}/${options.subject.replace(">", "*")}`,
      ],
      selection: { subject: options.subject },
    },
    lacksKeys: true,
    ...isSubject(options.subject) && { subjectStart: options.subject },
  }),
  words: wordsBy(
    [/^nats (\S+) \d+ \S+ start\b/, (name) => `at the start of stream ${name}`],
    [
      /^nats (\S+) \d+ \S+ (\d+) (\d+)\b/,
      (name, number, ns) =>
        `after message ${number} of stream ${name}${storedAt(ns)}`,
    ],
  ),
};

export const natsSink: Spec<NatsSinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: (options) => ({
    uses: withSchemaUses(options, { hosts: options.servers }),
    subjectStart: options.subject,
    writesMetadata: true,
    replacesBy: [],
    keyScope: `the subject "${options.subject}"`,
  }),
};

export const nats: Connector = {
  name: "nats",
  summary: "Reads a NATS JetStream stream, and publishes to a subject.",
  libraries: natsLibraries,
  source: natsSource,
  sink: natsSink,
};
