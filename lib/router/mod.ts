/**
 * The router alone, for pipelines of gRPC services. The drivers of the built-in connectors and
 * their libraries are not in its module graph. `@conveyor/grpc` has them, and all of this module.
 *
 * @module
 */
export { configureLog } from "../base/log.ts";
export type { LogLevel, LogOptions } from "../base/log.ts";
export { RouterServer } from "./router_server.ts";
export type {
  OnLateWrite,
  RouterServerOptions,
  RouterSettings,
} from "./router_options.ts";
export type { RouterAddresses } from "./router_addresses.ts";
export type { ConsensusOptions } from "../core/cluster/consensus/settings.ts";
export type { FlowOptions } from "../core/flow/flow_options.ts";
export type {
  RpcServerOptions,
  ServerTlsOptions,
} from "../core/net/rpc/server_options.ts";
export type { AccessOptions } from "../core/net/access/access.ts";
export type { Renewal } from "../core/net/access/guard.ts";
export { SidecarCoordinatorImpl } from "./handlers/sidecar/sidecar_coordinator.ts";
export type { LeaseKeeper } from "../core/cluster/consensus/lease_keeper.ts";
export type { ReplicatedState } from "../core/cluster/consensus/replicated_state.ts";
export type { CallContext } from "../core/net/rpc/handler.ts";
export type { ConnectorGrants } from "./hosting/stages/grants.ts";
