/**
 * Checks the options of a sidecar and fills in the defaults. lib/cli/settings has read flags, variables
 * and files before; here all options are checked, whatever their origin.
 */
import {
  bareHost,
  dialledHostForm,
  formOption,
  hostIn,
  hostInUrl,
  tcpListenForm,
} from "../base/address_forms.ts";
import { parseAddress } from "../core/net/address.ts";
import {
  type ClientTlsOptions,
  type ConnectOptions,
  refuseUnknownConnectOptions,
} from "../core/net/channel_options.ts";
import { ServiceType } from "../../proto/messages/sidecar.ts";
import { invalidArgument } from "../base/errors.ts";
import {
  type FlowOptions,
  resolveFlowOptions,
} from "../core/flow/flow_options.ts";
import { discoveryPortsMax } from "./limits.ts";
import { drainTimeoutMs } from "../core/net/limits.ts";
import { serviceHeartbeatMs } from "../router/limits.ts";
import { sidecarServicesMax } from "../core/cluster/limits.ts";
import { timeoutMsMax } from "../base/limits.ts";
import {
  booleanOption,
  integerOption,
  requiredObject,
  requiredString,
  timeOption,
} from "../base/options.ts";
import { shuffled, systemRandom } from "../base/random.ts";
import type { AccessOptions } from "../core/net/access/access.ts";
import { sidecarHost } from "./sidecar_host.ts";
import { requireEncrypted } from "./plaintext_pod.ts";
import { Guard } from "../core/net/access/guard.ts";
import {
  resolveRpcServerOptions,
  rpcServerNames,
  type RpcServerOptions,
} from "../core/net/rpc/server_options.ts";
import type { DiscoveryRange } from "./discovery.ts";
import type { KnownService } from "./known_service.ts";
import { optionNames, refuseUnknownOptions } from "../base/unknown_options.ts";

/** A service in the pod of a sidecar. */
export interface PodService {
  /** Name by which pipelines select it. */
  readonly name: string;
  /** Its type; `any` if it is not known. @default "any" */
  readonly type?: "source" | "transform" | "sink" | "lookup" | "any";
  /**
   * URL for calls of the sidecar: `http://localhost:50061`. A source with a URL is pulled, as a
   * `conveyor.source.SourceService`. A source without one pushes.
   * @default none
   */
  readonly url?: string;
  /**
   * For a sink: whether it drops records whose `idempotency_key` it already has. Each record then
   * has a key that stays the same over retries, restarts and pods.
   * @default false
   */
  readonly exactlyOnce?: boolean;
  /** Labels for the selectors of stages. They override `serviceLabels`. @default {} */
  readonly labels?: Readonly<Record<string, string>>;
  /** Group for the selectors of stages. The service gets no partitions of it. @default none */
  readonly groupId?: string;
  /** Version of the service, for people to read. @default none */
  readonly version?: string;
}

const serviceNames = optionNames<PodService>({
  name: true,
  type: true,
  url: true,
  exactlyOnce: true,
  labels: true,
  groupId: true,
  version: true,
});

/** Options of a `Sidecar`. */
export interface SidecarOptions {
  /** Name of the sidecar, unique in the cluster. */
  readonly sidecarId: string;
  /** Name of the pod. @default sidecarId */
  readonly podName?: string;
  /** Namespace of the pod. @default "default" */
  readonly namespace?: string;
  /** Routers of the cluster, `http://` or `https://`. The next one is used if one fails. */
  readonly routers: string | readonly string[];
  /**
   * Address for sources of the pod and other sidecars: `host:port`. Beyond loopback, the sidecar needs tokens and
   * TLS, or the waivers of `settings.access`.
   * @default "127.0.0.1:9091" with IPv6, or "0.0.0.0:9091" with tokens
   */
  readonly grpcAddr?: string;
  /**
   * Address for metrics and health checks by HTTP: `host:port`; empty means off. The services of a
   * pod share its ports, and some serve their own metrics.
   * @default ""
   */
  readonly httpAddr?: string;
  /**
   * Host for connections from other sidecars.
   * @default that of grpcAddr, unless it means every interface
   */
  readonly advertiseHost?: string;
  /** Services of the pod. @default [] */
  readonly services?: readonly PodService[];
  /** Labels of all services of the pod, including discovered ones. @default {} */
  readonly serviceLabels?: Readonly<Record<string, string>>;
  /** Ports of this host to search for more services, by server reflection. @default none */
  readonly discovery?: {
    readonly startPort: number;
    /** Last port, included. */
    readonly endPort: number;
    /** @default "127.0.0.1" */
    readonly host?: string;
  };
  /** Settings that rarely need a change. @default {} */
  readonly settings?: SidecarSettings;
}

const sidecarNames = optionNames<SidecarOptions>({
  sidecarId: true,
  podName: true,
  namespace: true,
  routers: true,
  grpcAddr: true,
  httpAddr: true,
  advertiseHost: true,
  services: true,
  serviceLabels: true,
  discovery: true,
  settings: true,
});

/** Settings of a `Sidecar`. */
export interface SidecarSettings {
  /** Time between heartbeats, in ms. The lease lasts three of them. @default 5000 */
  readonly heartbeatIntervalMs?: number;
  /**
   * Time for records in flight to settle when the sidecar closes, in ms. If it is not set, the sidecar first finishes
   * records that a stop would repeat, as long as they keep settling.
   * @default 10000
   */
  readonly drainTimeoutMs?: number;
  /**
   * Time for which a closing sidecar still takes the records of the pod's producers, in ms. The wait
   * ends early when they have disconnected.
   * @default 0
   */
  readonly producerWaitMs?: number;
  /** Limits for records in flight, and the interval of offset commits. @default {} */
  readonly flow?: FlowOptions;
  /** Message sizes, keepalive and TLS of the gRPC server. @default {} */
  readonly grpc?: RpcServerOptions;
  /** Options of the connection to routers. @default {} */
  readonly connect?: Omit<ConnectOptions, "tls">;
  /**
   * TLS towards routers, services and other sidecars with an `https` address; includes the
   * certificate for servers that ask for one.
   * @default the runtime's authorities, and the certificate of `grpc.tls`
   */
  readonly dialTls?: ClientTlsOptions;
  /** Who may call this sidecar, and its own token. @default no tokens, so only this machine may call */
  readonly access?: AccessOptions;
}

const settingNames = optionNames<SidecarSettings>({
  heartbeatIntervalMs: true,
  drainTimeoutMs: true,
  producerWaitMs: true,
  flow: true,
  grpc: true,
  connect: true,
  dialTls: true,
  access: true,
});

/** Options with defaults filled in. */
export interface ResolvedSidecarOptions {
  readonly sidecarId: string;
  readonly podName: string;
  readonly namespace: string;
  readonly routers: readonly string[];
  readonly grpcAddr: string;
  readonly httpAddr: string;
  readonly advertiseHost: string;
  readonly services: readonly KnownService[];
  readonly serviceLabels: Readonly<Record<string, string>>;
  readonly discovery: DiscoveryRange | undefined;
  readonly heartbeatIntervalMs: number;
  readonly drainTimeoutMs: number;
  /** True unless the user has set the time of the drain. */
  readonly extendsDrain: boolean;
  readonly producerWaitMs: number;
  readonly flow: FlowOptions;
  readonly grpc: RpcServerOptions;
  readonly connect: ConnectOptions;
  readonly guard: Guard;
}

/** Checks `options` and fills in the defaults. */
export function resolveSidecarOptions(
  options: SidecarOptions,
): ResolvedSidecarOptions {
  requiredObject("options", options);
  const settings = requiredObject("settings", options.settings ?? {});
  refuseUnknownOptions("Sidecar", options, sidecarNames);
  refuseUnknownOptions("settings", settings, settingNames);
  refuseUnknownConnectOptions("connect", settings.connect);
  const sidecarId = requiredString("sidecarId", options.sidecarId);
  const { routers, services = [] } = options;
  const list = typeof routers === "string" ? [routers] : [...routers ?? []];
  if (list.length === 0) {
    throw invalidArgument("routers", "must have at least one router", routers);
  }
  for (const router of list) parseAddress(router, "routers");
  // All connections of a sidecar share one order.
  const { shuffle, ...connect } = settings.connect ?? {};
  const shuffles = booleanOption("settings.connect.shuffle", shuffle, false);
  const guard = new Guard(settings);
  const known = podServices(services);
  const discovery = rangeOf(options.discovery);
  requireEncrypted(known, discovery, guard.plaintextRule);
  return {
    sidecarId,
    podName: options.podName ?? sidecarId,
    namespace: options.namespace ?? "default",
    routers: shuffles ? shuffled(list, systemRandom) : list,
    ...addressesOf(options, list, guard),
    services: known,
    serviceLabels: labelsOf("serviceLabels", options.serviceLabels),
    discovery,
    heartbeatIntervalMs: timeOption(
      "settings.heartbeatIntervalMs",
      settings.heartbeatIntervalMs,
      serviceHeartbeatMs,
    ),
    drainTimeoutMs: timeOption(
      "settings.drainTimeoutMs",
      settings.drainTimeoutMs,
      drainTimeoutMs,
    ),
    extendsDrain: settings.drainTimeoutMs === undefined,
    producerWaitMs: integerOption(
      "settings.producerWaitMs",
      settings.producerWaitMs,
      0,
      0,
      timeoutMsMax,
    ),
    flow: flowOf(settings.flow),
    grpc: grpcOf(settings.grpc),
    connect,
    guard,
  };
}

/** Throws InvalidArgument if other machines would reach the sidecar without protection. */
function addressesOf(
  options: SidecarOptions,
  routers: readonly string[],
  guard: Guard,
): Pick<ResolvedSidecarOptions, "grpcAddr" | "httpAddr" | "advertiseHost"> {
  const { advertiseHost: given } = options;
  if (given !== undefined) {
    formOption("advertiseHost", given, dialledHostForm);
    guard.protect([{ option: "advertiseHost", address: hostInUrl(given) }]);
  }
  const grpcAddr = formOption(
    "grpcAddr",
    options.grpcAddr ?? `${sidecarHost(routers, given, guard.protection)}:9091`,
    tcpListenForm,
  );
  const httpAddr = httpAddrOf(options.httpAddr);
  guard.protect([
    { option: "grpcAddr", address: grpcAddr },
    ...httpAddr === ""
      ? []
      : [{ option: "httpAddr", address: httpAddr, isHttp: true }],
  ]);
  return { grpcAddr, httpAddr, advertiseHost: given ?? dialledHost(grpcAddr) };
}

/** Credit of a sidecar's sources does not expire. */
function flowOf(flow: FlowOptions = {}): FlowOptions {
  const options = { creditTtlMs: timeoutMsMax, ...flow };
  resolveFlowOptions(options);
  return options;
}

function httpAddrOf(httpAddr = ""): string {
  return httpAddr === ""
    ? httpAddr
    : formOption("httpAddr", httpAddr, tcpListenForm);
}

function grpcOf(grpc: RpcServerOptions = {}): RpcServerOptions {
  resolveRpcServerOptions(grpc);
  refuseUnknownOptions("grpc", grpc, rpcServerNames);
  return grpc;
}

function rangeOf(
  discovery: SidecarOptions["discovery"],
): DiscoveryRange | undefined {
  if (discovery === undefined) return undefined;
  const { host = "127.0.0.1" } = requiredObject("discovery", discovery);
  const port = (name: "startPort" | "endPort", min: number): number =>
    integerOption(`discovery.${name}`, discovery[name], 0, min, 65_535);
  const startPort = port("startPort", 1);
  const endPort = port("endPort", startPort);
  if (endPort - startPort >= discoveryPortsMax) {
    throw invalidArgument(
      "discovery.endPort",
      `must be at most ${discoveryPortsMax} ports from "discovery.startPort", which is ` +
        `${startPort}`,
      endPort,
    );
  }
  return {
    host: bareHost(formOption("discovery.host", host, dialledHostForm)),
    startPort,
    endPort,
  };
}

const types = {
  source: ServiceType.Source,
  transform: ServiceType.Transform,
  sink: ServiceType.Sink,
  // The contract of sidecars has no type for a lookup, but a trait.
  lookup: ServiceType.Unspecified,
  any: ServiceType.Unspecified,
} as const;

function podServices(services: readonly PodService[]): KnownService[] {
  if (services.length > sidecarServicesMax) {
    throw invalidArgument(
      "services",
      `must be at most ${sidecarServicesMax}`,
      services.length,
    );
  }
  return services.map((service, at) => {
    const { name, type = "any", url, exactlyOnce, groupId, version } = service;
    const field = `services[${at}]`;
    refuseUnknownOptions(field, service, serviceNames);
    if (!Object.hasOwn(types, type)) {
      throw invalidArgument(
        `${field}.type`,
        `must be one of ${Object.keys(types).join(", ")}`,
        type,
      );
    }
    if (url !== undefined) parseAddress(url, `${field}.url`);
    else if (type !== "source") {
      throw invalidArgument(
        `${field}.url`,
        `must include a URL for "${name}", unless it is a source that pushes`,
        url,
      );
    }
    return {
      serviceName: requiredString(`${field}.name`, name),
      serviceType: types[type],
      ...type === "lookup" && { isLookup: true },
      // A source that pushes has no URL, but the cluster requires a text here.
      localEndpoint: url ?? "push",
      exactlyOnce: exactlyOnceOf(field, type, exactlyOnce),
      labels: labelsOf(`${field}.labels`, service.labels),
      groupIds: groupId ? [requiredString(`${field}.groupId`, groupId)] : [],
      version: version ? requiredString(`${field}.version`, version) : "",
    };
  });
}

function labelsOf(
  field: string,
  labels: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  for (const [name, value] of Object.entries(requiredObject(field, labels))) {
    if (typeof value === "string") continue;
    throw invalidArgument(`${field}.${name}`, "must be a string", value);
  }
  return labels;
}

function exactlyOnceOf(
  field: string,
  type: string,
  given: boolean | undefined,
): boolean {
  const name = `${field}.exactlyOnce`;
  if (booleanOption(name, given, false) === false) return false;
  if (type === "sink") return true;
  throw invalidArgument(name, "requires the type sink", type);
}

/** The host of an address. Other pods cannot dial "every interface". */
function dialledHost(grpcAddr: string): string {
  const host = hostIn(grpcAddr);
  if (host !== "0.0.0.0" && host !== "[::]") return host;
  throw invalidArgument(
    "advertiseHost",
    `must be set to a host that other sidecars can dial, because grpcAddr is "${grpcAddr}"`,
    undefined,
  );
}
