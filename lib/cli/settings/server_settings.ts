/**
 * The settings of a router. Flags, variables, keys of the file and the help all come from this
 * table.
 */
import {
  httpOrOff,
  listenForm,
  orBareIp,
  routerForm,
  routerUrl,
  type TextForm,
  withPort,
} from "../../base/address_forms.ts";
import { invalidArgument } from "../../base/errors.ts";
import {
  bufferBytesMax,
  bufferRecordsMax,
  sourceBytesMax,
  sourceRecordsMax,
} from "../../core/limits.ts";
import { drainTimeoutMs, messageBytesMax } from "../../core/net/limits.ts";
import {
  electionTimeoutMs,
  heartbeatIntervalMs,
  leaseTtlMsMin,
  nodeLeaseMs,
  nodeLeaseMsMax,
} from "../../core/cluster/limits.ts";
import {
  removeAfterMs,
  removeAfterMsMin,
  routerMessageBytesMin,
} from "../../router/limits.ts";
import { functionsMax, hostedStagesMax } from "../../router/hosting/limits.ts";
import { timeoutMsMax } from "../../base/limits.ts";
import {
  type OnLateWrite,
  onLateWrites,
} from "../../router/hosting/stages/on_late_write.ts";
import {
  defaultPorts,
  type ListenAddresses,
  listenAddresses,
} from "../../router/listen_addresses.ts";
import type { RouterServerOptions } from "../../router/router_options.ts";
import type { Configuration } from "./configuration.ts";
import {
  connectorSettings,
  grantsOf,
  privatePathsOf,
} from "./connector_settings.ts";
import { omitUndefined } from "./omit_undefined.ts";
import { logSettings } from "./log_settings.ts";
import {
  joinNeeds,
  type Needs,
  needsOfAddress,
} from "../../base/permissions.ts";
import {
  accessOf,
  accessSettings,
  configuredProtection,
} from "./access_settings.ts";
import { tlsOf, tlsSettings } from "./tls_settings.ts";
import type { Setting, SettingRule } from "./setting.ts";

const text: SettingRule = { kind: "text" };
const members: TextForm = {
  rule: 'must be "id=host:port" with an id from 1 up,',
  fits: (part) => {
    const form = member.exec(part);
    return form !== null && Number.isSafeInteger(Number(form[1])) &&
      routerForm.fits(form[2]!);
  },
};
const member = /^([1-9]\d*)=(.+)$/;
function integer(
  min: number,
  max: number,
  unit?: "bytes" | "ms" | "records",
): SettingRule {
  return { kind: "integer", min, max, ...unit ? { unit } : {} };
}

function count(max: number, unit: "bytes" | "records"): SettingRule {
  return integer(1, max, unit);
}

/** Every setting of server.ts. */
export const serverSettings: readonly Setting[] = [
  {
    key: "cluster.node_id",
    flag: "node-id",
    option: "nodeId",
    rule: integer(1, Number.MAX_SAFE_INTEGER),
    fallback: 1,
    help:
      "number of this node in its cluster; the number of a removed node cannot be used again",
  },
  {
    key: "grpc.listen_addr",
    flag: "listen-addr",
    short: "l",
    option: "grpcAddr",
    rule: { kind: "text", form: orBareIp(listenForm) },
    help:
      "address for sources, services and operators (default: 127.0.0.1:50051, or 0.0.0.0:50051 with tokens)",
  },
  {
    key: "cluster.raft_addr",
    flag: "raft-addr",
    option: "raftAddr",
    rule: { kind: "text", form: orBareIp(listenForm) },
    help:
      "address for the other nodes (default: port 50052 at the host of listen-addr)",
  },
  {
    key: "metrics.http_addr",
    flag: "http-addr",
    option: "httpAddr",
    rule: { kind: "text", form: orBareIp(httpOrOff) },
    help:
      "HTTP address for dashboard, metrics and health, or off (default: port 9464 at the host of listen-addr)",
  },
  {
    key: "cluster.peers",
    flag: "peers",
    option: "peers",
    rule: { kind: "list", form: members },
    help: "first members of the cluster as id=host:port, this node included",
  },
  {
    key: "cluster.join",
    flag: "join",
    option: "join",
    rule: { kind: "list", form: routerForm },
    help: "routers of an existing cluster that this node joins",
  },
  {
    key: "cluster.founders",
    flag: "founders",
    option: "founders",
    rule: { kind: "list", form: routerForm },
    help:
      "the 1, 3 or 5 routers that begin the cluster and vote, as host:port; replaces node-id, peers and join",
  },
  {
    key: "cluster.remove_after_ms",
    flag: "remove-after-ms",
    option: "settings.removeAfterMs",
    rule: integer(removeAfterMsMin, timeoutMsMax, "ms"),
    fallback: removeAfterMs,
    help: "with founders: time after which a router that is away is removed",
  },
  {
    key: "cluster.advertise_addr",
    flag: "advertise-addr",
    option: "advertiseAddr",
    rule: { kind: "text", form: routerForm },
    help:
      "address at which other nodes reach this one (default: its entry in peers)",
  },
  {
    key: "cluster.data_dir",
    flag: "data-dir",
    option: "dataDir",
    rule: text,
    fallback: "./data",
    help: "directory for metadata and dead letters",
  },
  {
    key: "cluster.heartbeat_interval_ms",
    flag: "heartbeat-interval-ms",
    option: "heartbeatIntervalMs",
    rule: integer(5, 60_000, "ms"),
    fallback: heartbeatIntervalMs,
    help: "time between heartbeats of the leader",
  },
  {
    key: "cluster.election_timeout_ms",
    flag: "election-timeout-ms",
    option: "electionTimeoutMs",
    rule: integer(10, 600_000, "ms"),
    fallback: electionTimeoutMs,
    help: "time without a leader before a node starts an election",
  },
  {
    key: "cluster.lease_ms",
    flag: "lease-ms",
    option: "settings.leaseMs",
    rule: integer(leaseTtlMsMin, nodeLeaseMsMax, "ms"),
    fallback: nodeLeaseMs,
    help: "time without contact before other nodes take this node's partitions",
  },
  {
    key: "cluster.on_late_write",
    flag: "on-late-write",
    option: "settings.onLateWrite",
    rule: { kind: "choice", choices: onLateWrites },
    fallback: "reread",
    help: "what follows a write that may have arrived after newer ones",
  },
  {
    key: "buffer.source_records",
    flag: "buffer-source-records",
    option: "sourceRecordsMax",
    rule: count(2 ** 30, "records"),
    fallback: sourceRecordsMax,
    help: "records in flight per source",
  },
  {
    key: "buffer.total_records",
    flag: "buffer-total-records",
    option: "bufferRecordsMax",
    rule: count(2 ** 30, "records"),
    fallback: bufferRecordsMax,
    help: "records in flight of all sources",
  },
  {
    key: "buffer.total_bytes",
    flag: "buffer-total-bytes",
    option: "bufferBytesMax",
    rule: count(Number.MAX_SAFE_INTEGER, "bytes"),
    fallback: bufferBytesMax,
    help: "bytes in flight of all sources",
  },
  {
    key: "buffer.source_bytes",
    flag: "buffer-source-bytes",
    option: "sourceBytesMax",
    rule: count(Number.MAX_SAFE_INTEGER, "bytes"),
    fallback: sourceBytesMax,
    help: "bytes in flight per source",
  },
  {
    key: "grpc.max_message_bytes",
    flag: "max-message-bytes",
    option: "messageBytesMax",
    rule: integer(routerMessageBytesMin, 2 ** 31 - 1, "bytes"),
    fallback: messageBytesMax,
    help: "largest message received or sent",
  },
  ...tlsSettings,
  ...accessSettings,
  {
    key: "access.generate",
    flag: "generate-access",
    rule: { kind: "switch" },
    help:
      "always serve other machines; a single router without tokens creates the folder access in an empty data-dir",
  },
  {
    key: "grpc.drain_timeout_ms",
    flag: "drain-timeout-ms",
    option: "settings.drainTimeoutMs",
    rule: integer(1, timeoutMsMax, "ms"),
    fallback: drainTimeoutMs,
    help: "time for records in flight to settle when the router stops",
  },
  {
    key: "grpc.stop_delay_ms",
    flag: "stop-delay-ms",
    option: "settings.stopDelayMs",
    rule: integer(0, timeoutMsMax, "ms"),
    fallback: 0,
    help: "time for a load balancer to let go before the router drains",
  },
  {
    key: "pipelines.path",
    flag: "pipelines",
    isArgument: true,
    rule: text,
    help: "file or folder with pipelines to apply at the start and on SIGHUP",
  },
  {
    key: "pipelines.watch",
    flag: "watch",
    rule: { kind: "switch" },
    help: "apply these files again when they change",
  },
  {
    key: "pipelines.disable_removed",
    flag: "disable-removed",
    rule: { kind: "switch" },
    help: "disable a pipeline when its file is removed; it keeps its position",
  },
  {
    key: "pipelines.require_stages",
    flag: "require-stages",
    option: "settings.requireStages",
    rule: { kind: "switch" },
    help:
      "a starting router is not ready while it lacks a secret, grant, library or port for a stage",
  },
  {
    key: "pipelines.max_hosted_stages",
    flag: "max-hosted-stages",
    option: "settings.hostedStagesMax",
    rule: integer(0, 1_000_000),
    fallback: hostedStagesMax,
    help: "connectors and functions in all pipelines",
  },
  {
    key: "pipelines.max_functions",
    flag: "max-functions",
    option: "settings.functionsMax",
    rule: integer(0, 1_000_000),
    fallback: functionsMax,
    help: "functions in all pipelines; each is a process",
  },
  ...connectorSettings,
  ...logSettings,
];

/** Converts the settings to the options of a router. `read` reads the file that a setting names. */
export async function toRouterOptions(
  config: Configuration,
  read: (key: string) => Promise<string>,
): Promise<RouterServerOptions> {
  const { server: tls, dial: dialTls } = await tlsOf(config, read);
  return omitUndefined({
    nodeId: config.number("cluster.node_id"),
    ...givenAddresses(config),
    peers: peersOf(config),
    join: config.list("cluster.join"),
    founders: config.list("cluster.founders"),
    advertiseAddr: config.text("cluster.advertise_addr"),
    dataDir: config.text("cluster.data_dir"),
    settings: omitUndefined({
      consensus: omitUndefined({
        heartbeatIntervalMs: config.number("cluster.heartbeat_interval_ms"),
        electionTimeoutMs: config.number("cluster.election_timeout_ms"),
      }),
      flow: omitUndefined({
        sourceRecordsMax: config.number("buffer.source_records"),
        sourceBytesMax: config.number("buffer.source_bytes"),
        bufferRecordsMax: config.number("buffer.total_records"),
        bufferBytesMax: config.number("buffer.total_bytes"),
      }),
      grpc: omitUndefined({
        messageBytesMax: config.number("grpc.max_message_bytes"),
        tls,
      }),
      dialTls,
      connectors: grantsOf(config),
      privatePaths: privatePathsOf(config),
      hostedStagesMax: config.number("pipelines.max_hosted_stages"),
      functionsMax: config.number("pipelines.max_functions"),
      access: await accessOf(config, read),
      drainTimeoutMs: config.number("grpc.drain_timeout_ms"),
      removeAfterMs: config.number("cluster.remove_after_ms"),
      stopDelayMs: config.number("grpc.stop_delay_ms"),
      requireStages: config.isOn("pipelines.require_stages") || undefined,
      leaseMs: config.number("cluster.lease_ms"),
      onLateWrite: config.text("cluster.on_late_write") as
        | OnLateWrite
        | undefined,
    }),
  });
}

/** The permissions that a router needs, besides those for the services that it calls. */
export function routerNeeds(config: Configuration): Needs {
  const others = [
    ...Object.values(peersOf(config)),
    ...config.list("cluster.join"),
    ...config.list("cluster.founders"),
  ];
  const own = config.text("cluster.advertise_addr") ??
    peersOf(config)[config.numberOrDefault("cluster.node_id")];
  const { grpcAddr, raftAddr, httpAddr } = listenAddresses(
    givenAddresses(config),
    own === undefined ? "" : routerUrl("advertiseAddr", own, "http"),
    configuredProtection(config),
  );
  const hasPeers = others.length > 0 || own !== undefined;
  const addresses = [
    grpcAddr,
    httpAddr,
    ...hasPeers ? [raftAddr] : [],
    ...others,
  ];
  const directory = [config.textOrDefault("cluster.data_dir")];
  return joinNeeds(
    ...addresses.filter((address) => address !== "").map(needsOfAddress),
    { read: directory, write: directory },
  );
}

/** An IP address alone gets the port of the default. */
function givenAddresses(config: Configuration): Partial<ListenAddresses> {
  const given = (key: string, port: number): string | undefined => {
    const address = config.text(key);
    return address && withPort(address, port);
  };
  const httpAddr = given("metrics.http_addr", defaultPorts.httpAddr);
  return omitUndefined({
    grpcAddr: given("grpc.listen_addr", defaultPorts.grpcAddr),
    raftAddr: given("cluster.raft_addr", defaultPorts.raftAddr),
    httpAddr: httpAddr === "off" ? "" : httpAddr,
  });
}

function peersOf(config: Configuration): { [nodeId: number]: string } {
  const peers: { [nodeId: number]: string } = {};
  for (const part of config.list("cluster.peers")) {
    const [, id, address] = member.exec(part)!;
    if (peers[Number(id)] !== undefined) {
      const place = config.placeOf("cluster.peers");
      throw invalidArgument(place, "must contain each id once", part);
    }
    peers[Number(id)] = address!;
  }
  return peers;
}
