/** The options of `nats`. */
import type { Spec } from "../../hosted/contract.ts";
import {
  address,
  group,
  list,
  optional,
  text,
  type ValueOf,
} from "../../hosted/option.ts";
import { natsSubjectCharsMax } from "../../limits.ts";
import { recordField } from "../record_field.ts";
import { tls } from "../tls_option.ts";

/** The options that `nats` shares with the durable buffer. */
export const connectionFields = {
  servers: list(address),
  username: optional(text()),
  password: optional(text()),
  token: optional(text()),
  credentials: optional(text()),
  tls: optional(tls),
};

export type ConnectionOptions = {
  readonly [Name in keyof typeof connectionFields]: ValueOf<
    typeof connectionFields[Name]
  >;
};

export function loginConflict(
  { username, password, token, credentials }: ConnectionOptions,
): string | undefined {
  if (password && !username) return 'must have "username" with "password"';
  return [username, token, credentials].filter(Boolean).length > 1
    ? 'must have only one of "username", "token" and "credentials"'
    : undefined;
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
  stream: streamName,
  subject: optional(
    text(
      'must be a subject such as "orders.paid", "orders.*" or "orders.>"',
      (filter) => isSubject(filter.replace(/(?<=^|\.)(\*(?=\.|$)|>$)/g, "x")),
    ),
    ">",
  ),
}, (options) => loginConflict(options));

const sinkOptions = group({
  ...connectionFields,
  subject: text(subjectRule, isSubject),
  subject_suffix: optional(recordField),
}, (options) => loginConflict(options));

export type NatsSourceOptions = ValueOf<typeof sourceOptions>;
export type NatsSinkOptions = ValueOf<typeof sinkOptions>;

export const natsSource: Spec<NatsSourceOptions> = {
  options: sourceOptions,
  uses: ({ servers }) => ({ hosts: servers }),
};

export const natsSink: Spec<NatsSinkOptions> = {
  options: sinkOptions,
  uses: ({ servers }) => ({ hosts: servers }),
};
