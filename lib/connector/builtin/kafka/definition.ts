/** The options of `kafka`. */
import { readTimestamp } from "../../../../proto/time_text.ts";
import { msOf } from "../../../base/wire_time.ts";
import type { Spec, Uses } from "../../contract.ts";
import {
  address,
  choice,
  group,
  list,
  optional,
  parsed,
  text,
  type ValueOf,
} from "../../option.ts";
import { recordField } from "../record_field.ts";
import { tls } from "../../parts/tls_option.ts";

const topic = {
  brokers: list(address),
  topic: text(
    'must have 1 to 249 letters, digits, ".", "_" and "-"',
    (text) => /^[\w.-]{1,249}$/.test(text),
  ),
  tls: optional(tls),
  sasl: optional(group({
    mechanism: choice("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"),
    username: text(),
    password: text(),
  })),
};

const sourceOptions = group({
  ...topic,
  since: optional(parsed(
    'must be a time such as "2026-01-31T08:00:00Z"',
    (value) =>
      typeof value === "string" ? msOf(readTimestamp(value)) : undefined,
  )),
  tombstones: optional(choice("keep", "skip"), "keep"),
  record_type: optional(text(), ""),
});

const sinkOptions = group({
  ...topic,
  key: optional(recordField),
  compression: optional(
    choice("none", "gzip", "snappy", "lz4", "zstd"),
    "none",
  ),
  idempotency_header: optional(text()),
});

export type SourceOptions = ValueOf<typeof sourceOptions>;
export type SinkOptions = ValueOf<typeof sinkOptions>;
export type TopicOptions = Pick<SinkOptions, keyof typeof topic>;

export const kafkaSource: Spec<SourceOptions> = {
  options: sourceOptions,
  uses,
};
export const kafkaSink: Spec<SinkOptions> = { options: sinkOptions, uses };

function uses({ brokers }: TopicOptions): Uses {
  return { hosts: brokers };
}
