/** The options of `otlp`. */
import type { Spec } from "../../contract.ts";
import {
  choice,
  group,
  hostOf,
  integer,
  optional,
  text,
  type ValueOf,
} from "../../option.ts";
import {
  clientFields,
  listenFields,
  tlsConflict,
} from "../../parts/http_options.ts";

export const signals = ["traces", "metrics", "logs"] as const;
export type Signal = typeof signals[number];

const sourceOptions = group(listenFields);

export type OtlpSourceOptions = ValueOf<typeof sourceOptions>;

export const otlpSource: Spec<OtlpSourceOptions> = {
  options: sourceOptions,
  uses: ({ listen }) => ({ hosts: [listen] }),
};

const sinkOptions = group({
  ...clientFields,
  url: text(
    'must be the URL of a gRPC port without a path, such as "http://127.0.0.1:4317"',
    (text) => /^https?:\/\/[^/@?#]+\/?$/.test(text) && URL.canParse(text),
  ),
  signal: optional(choice(...signals)),
  concurrency: optional(integer(1, 256), 1),
}, ({ url, tls }) => tlsConflict(url, tls));

export type OtlpSinkOptions = ValueOf<typeof sinkOptions>;

export const otlpSink: Spec<OtlpSinkOptions> = {
  options: sinkOptions,
  uses: ({ url }) => ({ hosts: [hostOf(url)] }),
};
