/**
 * Checks the options of a router and fills in the defaults. lib/cli/settings has read flags, variables
 * and files before; here all options are checked, whatever their origin.
 */
import { isLocalAddress } from "../base/address_forms.ts";
import { withIpv6 } from "../base/dual_stack.ts";
import { withIpv6Loopback } from "../base/ipv6_loopback.ts";
import { invalidArgument } from "../base/errors.ts";
import {
  booleanOption,
  integerOption,
  requiredObject,
  requiredString,
  timeOption,
} from "../base/options.ts";
import { stateFolders } from "../connectors/shared/files/router_files.ts";
import type { LocalRun } from "./hosting/stages/local_run.ts";
import {
  type ConsensusOptions,
  type ConsensusSettings,
  resolveConsensusOptions,
} from "../core/cluster/consensus/settings.ts";
import {
  leaseTtlMsMin,
  nodeLeaseMs,
  nodeLeaseMsMax,
} from "../core/cluster/limits.ts";
import type { Access, AccessOptions } from "../core/net/access/access.ts";
import { Guard } from "../core/net/access/guard.ts";
import type {
  ClientTlsOptions,
  ConnectOptions,
} from "../core/net/channel_options.ts";
import { drainTimeoutMs, messageBytesMax } from "../core/net/limits.ts";
import type { Dial } from "../core/net/rpc/dial.ts";
import {
  resolveRpcServerOptions,
  rpcServerNames,
  type RpcServerOptions,
} from "../core/net/rpc/server_options.ts";
import {
  type FlowOptions,
  resolveFlowOptions,
} from "../core/flow/flow_options.ts";
import type { ServiceInstance } from "../core/flow/ports.ts";
import {
  anyHosts,
  type FirstMember,
  founderUrls,
  joinUrls,
  membersOf,
} from "./members/first_members.ts";
import type { ConnectorWorkers } from "./hosting/stages/connector_workers.ts";
import {
  type ConnectorGrants,
  grantNames,
  Grants,
} from "./hosting/stages/grants.ts";
import {
  defaultBounds,
  type HostedBounds,
} from "./hosting/stages/hosted_bounds.ts";
import {
  removeAfterMs,
  removeAfterMsMin,
  routerMessageBytesMin,
} from "./limits.ts";
import {
  type OnLateWrite,
  onLateWrites,
} from "./hosting/stages/on_late_write.ts";
import { exposedAddresses, listenAddresses } from "./listen_addresses.ts";
import type { FilesState } from "./router_parts.ts";
import { optionNames, refuseUnknownOptions } from "../base/unknown_options.ts";

export type { OnLateWrite };

/** Options of a `RouterServer`. */
export interface RouterServerOptions {
  /**
   * Number of this node in its cluster, from 1. The number of a removed node cannot be used again.
   * @default 1
   */
  readonly nodeId?: number;
  /**
   * Address for sources, services and operators: `host:port`. Beyond loopback, the router needs tokens and TLS, or
   * the waivers of `settings.access`.
   * @default "127.0.0.1:50051", or "0.0.0.0:50051" with tokens; both with IPv6
   */
  readonly grpcAddr?: string;
  /**
   * Address for the other nodes: `host:port`. Not used while the node is alone.
   * @default port 50052 at the host of `grpcAddr`
   */
  readonly raftAddr?: string;
  /**
   * Address for the dashboard, metrics and health checks by HTTP: `host:port`; empty means off.
   * @default port 9464 at the host of `grpcAddr`
   */
  readonly httpAddr?: string;
  /**
   * The first members of the cluster by number, this node included, each with the address at which
   * the other nodes reach it. Empty: this node is alone.
   * @default {}
   */
  readonly peers?: { readonly [nodeId: number]: string };
  /**
   * Address at which other nodes reach this one: `host:port`. A node that is alone does not need
   * it: the first node that joins shows how it is reached.
   * @default its address among the peers, or raftAddr
   */
  readonly advertiseAddr?: string;
  /** gRPC addresses of routers whose cluster this node joins. @default [] */
  readonly join?: readonly string[];
  /**
   * The addresses of the 1, 3 or 5 routers that begin the cluster together, and vote. With them the
   * cluster gives out node ids, and routers come and go by themselves. All routers get the same list,
   * and none of `nodeId`, `peers` and `join`.
   * @default []
   */
  readonly founders?: readonly string[];
  /** Directory for metadata and dead letters. @default "./data" */
  readonly dataDir?: string;
  /** Settings that rarely need a change. @default {} */
  readonly settings?: RouterSettings;
}

const routerNames = optionNames<RouterServerOptions>({
  nodeId: true,
  grpcAddr: true,
  raftAddr: true,
  httpAddr: true,
  peers: true,
  advertiseAddr: true,
  join: true,
  founders: true,
  dataDir: true,
  settings: true,
});

/** Settings of a `RouterServer`. */
export interface RouterSettings {
  /** Election times and log size of the cluster. @default {} */
  readonly consensus?: ConsensusOptions;
  /** Limits for records in flight, and the interval of offset commits. @default {} */
  readonly flow?: FlowOptions;
  /** Message sizes, keepalive and TLS of the gRPC server. @default {} */
  readonly grpc?: RpcServerOptions;
  /**
   * TLS towards services and other nodes with an `https` address; includes the certificate for
   * servers that ask for one.
   * @default the runtime's authorities, and the certificate of `grpc.tls`
   */
  readonly dialTls?: ClientTlsOptions;
  /** Who may call what. @default no tokens, so only this machine may call */
  readonly access?: AccessOptions;
  /** What the connectors of pipelines may use. @default everything on loopback, else nothing */
  readonly connectors?: ConnectorGrants;
  /** Files and folders that no pipeline may use, such as those with your tokens and keys. The router's state is always closed. @default [] */
  readonly privatePaths?: readonly string[];
  /** Connectors and functions in all pipelines. This router refuses a pipeline that adds more. @default 4096 */
  readonly hostedStagesMax?: number;
  /** The same for functions alone. Each function is a process. @default 256 */
  readonly functionsMax?: number;
  /** Time for records in flight to settle when the router closes, in ms. @default 10000 */
  readonly drainTimeoutMs?: number;
  /** Time for which a closing router says "not ready" but works on, so that a load balancer can let go, in ms. @default 0 */
  readonly stopDelayMs?: number;
  /** If true, a starting router is not ready while it lacks a secret, grant, library or port for a stage. @default false */
  readonly requireStages?: boolean;
  /** Time without contact to the cluster after which other routers take this one's partitions, in ms. @default 3000 */
  readonly leaseMs?: number;
  /** With `founders`: time after which the leader removes a router that is away, in ms. @default 600000 */
  readonly removeAfterMs?: number;
  /** What follows a write that may have arrived after newer ones. @default "reread" */
  readonly onLateWrite?: OnLateWrite;
}

const settingNames = optionNames<RouterSettings>({
  consensus: true,
  flow: true,
  grpc: true,
  dialTls: true,
  access: true,
  connectors: true,
  privatePaths: true,
  hostedStagesMax: true,
  functionsMax: true,
  drainTimeoutMs: true,
  stopDelayMs: true,
  requireStages: true,
  leaseMs: true,
  removeAfterMs: true,
  onLateWrite: true,
});

const addressNames = ["grpcAddr", "raftAddr", "httpAddr"] as const;
type AddressName = typeof addressNames[number];

/** Options with defaults filled in. */
export interface ResolvedRouterOptions {
  readonly nodeId: number;
  readonly grpcAddr: string;
  readonly raftAddr: string;
  readonly httpAddr: string;
  /** The addresses that the user has not set. */
  readonly defaultAddresses: readonly AddressName[];
  /** The first members, sorted by id. For a node that joins: only itself. */
  readonly members: readonly FirstMember[];
  /** URLs of the routers that a new node asks to join. */
  readonly join: readonly string[];
  /** URLs of the founders. With them, `nodeId` is only known once the router has found its cluster. */
  readonly founders: readonly string[];
  readonly removeAfterMs: number;
  readonly dataDir: string;
  readonly consensus: ConsensusSettings;
  readonly flow: FlowOptions;
  readonly grpc: RpcServerOptions;
  readonly guard: Guard;
  readonly access: Access;
  readonly grants: Grants;
  readonly bounds: HostedBounds;
  /** Options to reach services and other nodes. */
  readonly dial:
    & Dial
    & Required<Pick<ConnectOptions, "messageBytesMax">>;
  readonly drainTimeoutMs: number;
  readonly stopDelayMs: number;
  readonly requireStages: boolean;
  /** Set if `serve` applies files to the router. */
  readonly files?: FilesState | undefined;
  readonly leaseMs: number;
  readonly onLateWrite: OnLateWrite;
  /** Set for a router without ports, which opens only the sources of the pipeline `reads`. */
  readonly local?: LocalRun & {
    /** They have started before the router. */
    readonly workers: ConnectorWorkers;
    /** The services that run in this process, by name. */
    readonly instances?: ReadonlyMap<string, ServiceInstance> | undefined;
  };
}

/** Checks `options` and fills in the defaults. */
export function resolveRouterOptions(
  options: RouterServerOptions = {},
): ResolvedRouterOptions {
  requiredObject("options", options);
  const settings = requiredObject("settings", options.settings ?? {});
  refuseUnknownOptions("RouterServer", options, routerNames);
  refuseUnknownOptions("settings", settings, settingNames);
  refuseUnknownOptions("connectors", settings.connectors, grantNames);
  const nodeId = integerOption("nodeId", options.nodeId, 1, 1);
  const founders = founderUrls(options);
  const members = membersOf(options, nodeId);
  const hasPeers = isReachable({ nodeId, members });
  const guard = new Guard(settings);
  const ownUrl = ownAddressOf({ nodeId, members });
  const addresses = listenAddresses(options, ownUrl, guard.protection);
  // No pipeline can come in through the HTTP port.
  const isLocal = [addresses.grpcAddr, ...hasPeers ? [addresses.raftAddr] : []]
    .every(isLocalAddress);
  const join = joinUrls(options);
  const dataDir = requiredString("dataDir", options.dataDir ?? "./data");
  guard.protect(exposedAddresses(addresses, ownUrl));
  if (members.length > 1 || join.length > 0 || founders.length > 0) {
    guard.requireNodeRole();
  }
  return {
    nodeId,
    ...addresses,
    defaultAddresses: addressNames.filter((name) =>
      options[name] === undefined
    ),
    grants: new Grants(isLocal, settings.connectors, undefined, [
      ...privatePathsOf(settings),
      ...stateFolders.map((name) => `${dataDir}/${name}`),
    ]),
    bounds: boundsOf(settings),
    members,
    join,
    founders,
    removeAfterMs: timeOption(
      "settings.removeAfterMs",
      settings.removeAfterMs,
      removeAfterMs,
      removeAfterMsMin,
    ),
    dataDir,
    consensus: resolveConsensusOptions(settings.consensus),
    flow: checkedFlow(settings.flow),
    grpc: checkedGrpc(settings.grpc),
    guard,
    access: guard.access,
    dial: {
      ...guard.dial,
      messageBytesMax: settings.grpc?.messageBytesMax ?? messageBytesMax,
    },
    drainTimeoutMs: timeOption(
      "settings.drainTimeoutMs",
      settings.drainTimeoutMs,
      drainTimeoutMs,
    ),
    stopDelayMs: timeOption("settings.stopDelayMs", settings.stopDelayMs, 0, 0),
    requireStages: booleanOption(
      "settings.requireStages",
      settings.requireStages,
      false,
    ),
    leaseMs: integerOption(
      "settings.leaseMs",
      settings.leaseMs,
      nodeLeaseMs,
      leaseTtlMsMin,
      nodeLeaseMsMax,
    ),
    onLateWrite: checkedOnLateWrite(settings.onLateWrite),
  };
}

function checkedOnLateWrite(found: OnLateWrite = "reread"): OnLateWrite {
  if (onLateWrites.includes(found)) return found;
  const rule = `must be one of ${onLateWrites.join(", ")}`;
  throw invalidArgument("settings.onLateWrite", rule, found);
}

function privatePathsOf({ privatePaths = [] }: RouterSettings): string[] {
  const name = "settings.privatePaths";
  if (!Array.isArray(privatePaths)) {
    throw invalidArgument(name, "must be an array", privatePaths);
  }
  return privatePaths.map((path) => requiredString(name, path));
}

function boundsOf(settings: RouterSettings): HostedBounds {
  const bound = (name: keyof HostedBounds): number =>
    integerOption(`settings.${name}`, settings[name], defaultBounds[name], 0);
  return {
    hostedStagesMax: bound("hostedStagesMax"),
    functionsMax: bound("functionsMax"),
  };
}

function checkedFlow(flow: FlowOptions = {}): FlowOptions {
  resolveFlowOptions(flow);
  return flow;
}

function checkedGrpc(grpc: RpcServerOptions = {}): RpcServerOptions {
  resolveRpcServerOptions(grpc);
  refuseUnknownOptions("grpc", grpc, rpcServerNames);
  integerOption(
    "messageBytesMax",
    grpc.messageBytesMax,
    messageBytesMax,
    routerMessageBytesMin,
  );
  return grpc;
}

/** The addresses to bind now. A default takes IPv6 too, and an address that the user wrote means only itself. */
export async function socketsOf(
  options: ResolvedRouterOptions,
  name: AddressName,
): Promise<readonly string[]> {
  const isDefault = options.defaultAddresses.includes(name);
  return isDefault
    ? await withIpv6Loopback(withIpv6(options[name]))
    : [options[name]];
}

type Placed = Pick<ResolvedRouterOptions, "nodeId" | "members">;

/** The URL at which other nodes dial this one; empty if the options do not tell. */
export function ownAddressOf({ nodeId, members }: Placed): string {
  return members.find(({ id }) => id === nodeId)?.address ?? "";
}

/** Whether the options say how other nodes reach this one. */
export function isReachable(options: Placed): boolean {
  return ownAddressOf(options) !== "";
}

/**
 * The URL for an address that the node listens on. Its host is that of `own`, the URL that nodes
 * dial.
 */
export function reachedAt(bound: string, own: string): string {
  const colon = bound.lastIndexOf(":");
  if (own === "" || !anyHosts.includes(bound.slice(0, colon))) return bound;
  return `${new URL(own).hostname}${bound.slice(colon)}`;
}
