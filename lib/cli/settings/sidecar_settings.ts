/**
 * The settings of a sidecar. Flags, variables, keys of the file and the help all come from this
 * table. Pods already set the variables without the usual prefix.
 */
import {
  dialForm,
  dialledHostForm,
  dialUrl,
  hostForm,
  httpOrOff,
  type TextForm,
} from "../../base/address_forms.ts";
import { ipv6Twin } from "../../base/dual_stack.ts";
import { invalidArgument } from "../../base/errors.ts";
import { drainTimeoutMs } from "../../core/net/limits.ts";
import { serviceHeartbeatMs } from "../../router/limits.ts";
import { timeoutMsMax } from "../../base/limits.ts";
import { sidecarHost } from "../../sidecar/sidecar_host.ts";
import type {
  PodService,
  SidecarOptions,
} from "../../sidecar/sidecar_options.ts";
import type { Configuration } from "./configuration.ts";
import { omitUndefined } from "./omit_undefined.ts";
import { logSettings } from "./log_settings.ts";
import {
  joinNeeds,
  type Needs,
  needsOfAddress,
} from "../../base/permissions.ts";
import { hasFolderTls } from "./access_dir.ts";
import {
  accessOf,
  accessSettings,
  configuredProtection,
} from "./access_settings.ts";
import { tlsOf, tlsSettings } from "./tls_settings.ts";
import type { Setting } from "./setting.ts";

/** Time for which the command takes the last records of producers after SIGTERM. Then it drains. */
const producerWaitMs = 10_000;

const trait = /\+(?:exactly_once|(?:group:|version:|label:[^+@=]+=)[^+@]+)/;
const service = new RegExp(
  `^([^=]+)=([a-z]+)((?:${trait.source})*)(?:@(.+))?$`,
);
const label = /^([^=]+)=(.+)$/;
const labelForm: TextForm = {
  rule: 'must be "name=value"',
  fits: (part) => label.test(part),
};
const serviceForm: TextForm = {
  rule: 'must be "name=type@url", or "name=source",',
  fits: (part) => {
    const [found, , , , url] = service.exec(part) ?? [];
    return found !== undefined && (url === undefined || dialForm.fits(url));
  },
};
const port = { kind: "integer", min: 1, max: 65_535 } as const;

export const sidecarSettings: readonly Setting[] = [
  {
    key: "sidecar.id",
    flag: "sidecar-id",
    variable: "SIDECAR_ID",
    option: "sidecarId",
    rule: { kind: "text" },
    help: "name of the sidecar, unique in the cluster (default: the pod name)",
  },
  {
    key: "sidecar.pod_name",
    flag: "pod-name",
    variable: "POD_NAME",
    option: "podName",
    rule: { kind: "text" },
    help: "name of the pod (default: the sidecar id)",
  },
  {
    key: "sidecar.namespace",
    flag: "namespace",
    variable: "NAMESPACE",
    option: "namespace",
    rule: { kind: "text" },
    fallback: "default",
    help: "namespace of the pod",
  },
  {
    key: "sidecar.pod_ip",
    flag: "pod-ip",
    variable: "POD_IP",
    option: "advertiseHost",
    rule: { kind: "text", form: dialledHostForm },
    help:
      "host for connections from other sidecars (default: the first address)",
  },
  {
    key: "cluster.endpoint",
    flag: "cluster-endpoint",
    variable: "CLUSTER_ENDPOINT",
    option: "routers",
    rule: { kind: "list", form: dialForm },
    fallback: ["localhost:50051"],
    help: "routers of the cluster; the next one is used if one fails",
  },
  {
    key: "cluster.shuffle",
    flag: "shuffle",
    option: "settings.connect.shuffle",
    rule: { kind: "switch" },
    help:
      "try the routers in a random order, so that sidecars spread over them",
  },
  {
    key: "grpc.listen_host",
    flag: "listen-host",
    rule: { kind: "text", form: hostForm },
    help:
      "interface to listen on (default: 127.0.0.1; with tokens 0.0.0.0, or [::] for such a POD_IP)",
  },
  {
    key: "grpc.port",
    flag: "grpc-port",
    variable: "GRPC_PORT",
    option: "grpcAddr",
    rule: { kind: "integer", min: 0, max: 65_535 },
    fallback: 9_091,
    help: "port for sources of the pod and for other sidecars",
  },
  {
    key: "metrics.http_addr",
    flag: "http-addr",
    option: "httpAddr",
    rule: { kind: "text", form: httpOrOff },
    fallback: "off",
    help: "address for metrics and health checks by HTTP, or off",
  },
  {
    key: "services.local",
    flag: "local-services",
    variable: "LOCAL_SERVICES",
    option: "services",
    rule: { kind: "list", form: serviceForm },
    help:
      "services of the pod as name=type@url. Types: source, transform, sink, lookup, " +
      "and any. A source that pushes is name=source. A sink that drops repeats is " +
      "name=sink+exactly_once@url. +label:name=value, +group:id and +version:text can follow a type too",
  },
  {
    key: "services.labels",
    flag: "service-labels",
    option: "serviceLabels",
    rule: { kind: "list", form: labelForm },
    help: "labels of all services of the pod, as name=value",
  },
  {
    key: "services.discovery_start_port",
    flag: "discovery-start-port",
    variable: "DISCOVERY_START_PORT",
    option: "discovery.startPort",
    rule: port,
    help: "first port to search for services of the pod",
  },
  {
    key: "services.discovery_end_port",
    flag: "discovery-end-port",
    variable: "DISCOVERY_END_PORT",
    option: "discovery.endPort",
    rule: port,
    help: "last port to search (default: the first)",
  },
  {
    key: "cluster.heartbeat_interval_secs",
    flag: "heartbeat-interval-secs",
    variable: "HEARTBEAT_INTERVAL_SECS",
    option: "settings.heartbeatIntervalMs",
    rule: { kind: "integer", min: 1, max: 3_600, unit: "s" },
    fallback: serviceHeartbeatMs / 1_000,
    help: "time between heartbeats; the lease lasts three of them",
  },
  ...tlsSettings,
  ...accessSettings,
  {
    key: "grpc.drain_timeout_ms",
    flag: "drain-timeout-ms",
    option: "settings.drainTimeoutMs",
    rule: { kind: "integer", min: 1, max: timeoutMsMax, unit: "ms" },
    help:
      `time for records in flight to settle when the sidecar stops; without it, ${drainTimeoutMs} after the records that a stop would repeat`,
  },
  {
    key: "grpc.producer_wait_ms",
    flag: "producer-wait-ms",
    option: "settings.producerWaitMs",
    rule: { kind: "integer", min: 0, max: timeoutMsMax, unit: "ms" },
    fallback: producerWaitMs,
    help:
      "longest wait for the last records of the pod's producers, before the drain",
  },
  ...logSettings,
];

/**
 * Converts the settings to the options of a sidecar. `read` reads the file that a setting names,
 * and `firstAddress` finds an address of this machine.
 */
export async function toSidecarOptions(
  config: Configuration,
  read: (key: string) => Promise<string>,
  firstAddress: () => string | undefined,
): Promise<SidecarOptions> {
  const podName = config.text("sidecar.pod_name");
  const sidecarId = config.text("sidecar.id") ?? podName;
  if (sidecarId === undefined) {
    throw invalidArgument(
      "SIDECAR_ID",
      "or POD_NAME must be set, and the process must be permitted to read it",
      undefined,
    );
  }
  const podIp = config.text("sidecar.pod_ip");
  const port = config.numberOrDefault("grpc.port");
  const host = listenHost(config);
  const isAny = host === "0.0.0.0" || host === "[::]";
  const advertiseHost = podIp ?? (isAny ? firstAddress() : undefined);
  if (isAny && advertiseHost === undefined) {
    throw invalidArgument(
      "POD_IP",
      "must be set if the addresses of the machine cannot be read, for which " +
        "--allow-sys=networkInterfaces is needed",
      undefined,
    );
  }
  const { server: tls, dial: dialTls } = await tlsOf(config, read);
  const heartbeatSecs = config.number("cluster.heartbeat_interval_secs");
  return {
    sidecarId,
    routers: routersOf(config),
    services: servicesOf(config),
    ...discoveryOf(config),
    ...omitUndefined({
      podName,
      serviceLabels: labelsOf(config.list("services.labels")),
      namespace: config.text("sidecar.namespace"),
      httpAddr: httpAddrOf(config),
      grpcAddr: `${host}:${port}`,
      advertiseHost,
    }),
    settings: omitUndefined({
      heartbeatIntervalMs: heartbeatSecs && heartbeatSecs * 1_000,
      drainTimeoutMs: config.number("grpc.drain_timeout_ms"),
      producerWaitMs: config.numberOrDefault("grpc.producer_wait_ms"),
      grpc: omitUndefined({ tls }),
      connect: config.isOn("cluster.shuffle") ? { shuffle: true } : undefined,
      dialTls,
      access: await accessOf(config, read),
    }),
  };
}

/** The permissions that a sidecar needs, besides those for sidecars of other pods. */
export function sidecarNeeds(config: Configuration): Needs {
  const host = listenHost(config);
  const http = httpAddrOf(config);
  const looks = config.number("services.discovery_start_port") !== undefined;
  return joinNeeds(...[
    `${host}:${config.numberOrDefault("grpc.port")}`,
    ...http ? [http] : [],
    ...routersOf(config),
    ...servicesOf(config).flatMap(({ url }) => url ?? []),
    ...looks ? ["127.0.0.1"] : [],
  ].map(needsOfAddress));
}

function listenHost(config: Configuration): string {
  const given = config.text("grpc.listen_host");
  if (given !== undefined) return given;
  const podIp = config.text("sidecar.pod_ip");
  const host = sidecarHost(
    routersOf(config),
    podIp,
    configuredProtection(config),
  );
  const port = config.numberOrDefault("grpc.port");
  return podIp?.includes(":") && ipv6Twin(`${host}:${port}`) ? "[::]" : host;
}

function httpAddrOf(config: Configuration): string | undefined {
  const address = config.text("metrics.http_addr");
  return address === "off" ? "" : address;
}

function discoveryOf(
  config: Configuration,
): Pick<SidecarOptions, "discovery"> {
  const startPort = config.number("services.discovery_start_port");
  const endPort = config.number("services.discovery_end_port") ?? startPort;
  if (endPort === undefined) return {};
  if (startPort === undefined) {
    const end = config.placeOf("services.discovery_end_port");
    throw invalidArgument(
      "DISCOVERY_START_PORT",
      `must be set together with "${end}"`,
      undefined,
    );
  }
  return { discovery: { startPort, endPort } };
}

function routersOf(config: Configuration): string[] {
  const scheme = hasFolderTls(config) ? "https" : "http";
  return config.list("cluster.endpoint")
    .map((address) => dialUrl("routers", address, scheme));
}

/** Parses services written as `name=type@url`. Their parts are checked with the options. */
function servicesOf(config: Configuration): PodService[] {
  return config.list("services.local").map((part) => {
    const [, name, type, stated, url] = service.exec(part)!;
    const traits = stated!.split("+");
    const valuesOf = (prefix: string): string[] =>
      traits.filter((each) => each.startsWith(prefix))
        .map((each) => each.slice(prefix.length));
    return {
      name: name!,
      type: type as "any",
      ...omitUndefined({
        exactlyOnce: traits.includes("exactly_once") || undefined,
        labels: labelsOf(valuesOf("label:")),
        groupId: valuesOf("group:").at(-1),
        version: valuesOf("version:").at(-1),
      }),
      ...url === undefined ? {} : { url: dialUrl("services", url) },
    };
  });
}

function labelsOf(parts: readonly string[]): PodService["labels"] {
  if (parts.length === 0) return undefined;
  return Object.fromEntries(parts.map((part) => label.exec(part)!.slice(1)));
}
