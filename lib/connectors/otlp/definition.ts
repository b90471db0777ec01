/** Defines `otlp`. */
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import {
  headersField,
  httpsField,
  httpUrl,
  listenFields,
  portFacts,
  tlsConflict,
  urlPlace,
} from "../shared/http/http_options.ts";
import { requestBytesMax } from "../shared/http/limits.ts";
import {
  choice,
  flag,
  group,
  hostOf,
  integer,
  optional,
  required,
  type ValueOf,
} from "../shared/contract/option.ts";
import { hasReference } from "../shared/secrets/secret_references.ts";
import { collectRequests } from "../shared/source/collect_option.ts";
import { otlpRequestBytes } from "./limits.ts";

export const signals = ["traces", "metrics", "logs"] as const;
export type Signal = typeof signals[number];

const sourceOptions = group({
  ...listenFields,
  listen: {
    ...listenFields.listen,
    help:
      `${listenFields.listen.help} With \`--connector-hosts\`, use an IP address.`,
  },
  max_bytes: optional(
    integer(1, requestBytesMax),
    listenFields.max_bytes.help,
    { default: otlpRequestBytes },
  ),
  protocol: optional(
    choice("grpc", "http"),
    "`http` takes protobuf and JSON at `/v1/traces`, `/v1/metrics` and `/v1/logs`.",
    { default: "grpc" },
  ),
  split: optional(
    flag,
    "Makes one JSON record of each span, log record and data point.",
    { default: false },
  ),
  collect: collectRequests,
});

export type OtlpSourceOptions = ValueOf<typeof sourceOptions>;

export const otlpSource: Spec<OtlpSourceOptions> = {
  options: sourceOptions,
  load: driverAt(new URL("./source.ts", import.meta.url)),
  portOptions: ["listen", "protocol", "max_bytes"],
  facts: ({ listen, split }) => ({
    ...portFacts(listen),
    uses: { hosts: [listen] },
    lacksKeys: true,
    gives: split ? undefined : {
      protocol: "OTLP requests as protobuf",
      wayOut: 'set "split: true" at the source, or use the sink "otlp"',
    },
  }),
};

const sinkOptions = group({
  url: required(
    httpUrl,
    "The server. Over HTTP, the sink adds a path such as `/v1/logs`.",
  ),
  protocol: optional(
    choice("grpc", "http/protobuf", "http/json"),
    "The transport and the encoding.",
    { default: "grpc" },
  ),
  compression: optional(choice("gzip", "zstd"), "Compresses each request.", {}),
  headers: headersField("Headers of each request, such as `authorization`."),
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
}, ({ url, tls, protocol }) => {
  const isPort = hasReference(url) || /^https?:\/\/[^/?#]+\/?$/.test(url);
  if (protocol === "grpc" && !isPort) {
    return 'has a "url" with a path, which gRPC cannot use: remove the path, or set "protocol" to http/protobuf';
  }
  return tlsConflict(url, tls);
});

export type OtlpSinkOptions = ValueOf<typeof sinkOptions>;

export const otlpSink: Spec<OtlpSinkOptions> = {
  options: sinkOptions,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: ({ url }) => ({
    uses: { hosts: [hostOf(url)] },
    writes: urlPlace(url),
    replacesBy: [],
    needsProtocol: "OTLP requests as protobuf or JSON",
  }),
};

export const otlp: Connector = {
  name: "otlp",
  summary: "Receives and sends OpenTelemetry logs, metrics and traces.",
  source: otlpSource,
  sink: otlpSink,
};
