/** The options of `nats`. */
import type { Spec } from "../../contract.ts";
import {
  address,
  group,
  list,
  optional,
  text,
  type ValueOf,
} from "../../option.ts";
import { natsSubjectCharsMax } from "../../limits.ts";
import { loginConflict, loginFields } from "../../parts/login_option.ts";
import { recordField } from "../record_field.ts";
import { tls } from "../../parts/tls_option.ts";

/** The options that `nats` shares with the durable buffer. */
export const connectionFields = {
  servers: list(address),
  ...loginFields,
  token: optional(text()),
  credentials: optional(text()),
  tls: optional(tls),
};

export type ConnectionOptions = {
  readonly [Name in keyof typeof connectionFields]: ValueOf<
    typeof connectionFields[Name]
  >;
};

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
  stream: streamName,
  record_type: optional(text()),
  subject: optional(
    text(
      'must be a subject such as "orders.paid", "orders.*" or "orders.>"',
      (filter) => isSubject(filter.replace(/(?<=^|\.)(\*(?=\.|$)|>$)/g, "x")),
    ),
    ">",
  ),
}, (options) => connectionConflict(options));

const sinkOptions = group({
  ...connectionFields,
  subject: text(subjectRule, isSubject),
  subject_suffix: optional(recordField),
}, (options) => connectionConflict(options));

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
