/** Defines `otlp`. */
import { type Connector, driverAt, type Spec } from "../../definition.ts";
import {
  choice,
  group,
  hostOf,
  integer,
  optional,
  required,
  text,
  type ValueOf,
} from "../../option.ts";
import {
  headersField,
  httpsField,
  listenFields,
  portCannotGoBack,
  portIsEndless,
  tlsConflict,
} from "../../parts/http_options.ts";

export const signals = ["traces", "metrics", "logs"] as const;
export type Signal = typeof signals[number];

const sourceOptions = group({
  ...listenFields,
  listen: {
    ...listenFields.listen,
    help:
      `${listenFields.listen.help} With \`--connector-hosts\`, use an IP address.`,
  },
});

export type OtlpSourceOptions = ValueOf<typeof sourceOptions>;

export const otlpSource: Spec<OtlpSourceOptions> = {
  options: sourceOptions,
  load: driverAt(new URL("./source.ts", import.meta.url)),
  uses: ({ listen }) => ({ hosts: [listen] }),
  cannotGoBack: portCannotGoBack,
  endless: portIsEndless,
};

const sinkOptions = group({
  url: required(
    text(
      'must be the URL of a gRPC port without a path, such as "http://127.0.0.1:4317"',
      (text) => /^https?:\/\/[^/@?#]+\/?$/.test(text) && URL.canParse(text),
    ),
    "The gRPC port, with `http://` or `https://`.",
  ),
  headers: headersField("Metadata of each request, such as `authorization`."),
  tls: httpsField,
  signal: optional(
    choice(...signals),
    "The signal of records whose type names none.",
  ),
  concurrency: optional(
    integer(1, 256),
    "Requests at a time. With more than one, they have no order.",
    { default: 1 },
  ),
}, ({ url, tls }) => tlsConflict(url, tls));

export type OtlpSinkOptions = ValueOf<typeof sinkOptions>;

export const otlpSink: Spec<OtlpSinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  uses: ({ url }) => ({ hosts: [hostOf(url)] }),
};

export const otlp: Connector = {
  name: "otlp",
  summary: "Receives and sends OpenTelemetry logs, metrics and traces.",
  source: otlpSource,
  sink: otlpSink,
};
