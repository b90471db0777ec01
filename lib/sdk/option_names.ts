/** Refuses unknown options of a service. Handlers are not checked, because they can hold any state. */
import type { ServiceIdentity } from "../../proto/messages/common.ts";
import type {
  JoinGroupRequest,
  ServiceMetadata,
} from "../../proto/messages/registry.ts";
import { notAccepted } from "../base/errors.ts";
import { optionNames, refuseUnknownOptions } from "../base/unknown_options.ts";
import { isPlainObject } from "../core/records/payload_views.ts";
import { refuseUnknownConnectOptions } from "../core/net/channel_options.ts";
import {
  rpcServerNames,
  type RpcServerOptions,
  serverTlsNames,
} from "../core/net/rpc/server_options.ts";
import type { RegisterOptions } from "./register_options.ts";
import type { ConnectorOptions } from "./serve.ts";

const sharedNames = optionNames<Omit<ConnectorOptions, keyof RpcServerOptions>>(
  {
    address: true,
    id: true,
    concurrency: true,
    order: true,
    drainTimeoutMs: true,
    signals: true,
    onError: true,
    register: true,
    requiredToken: true,
  },
).concat(rpcServerNames);
const registerNames = optionNames<RegisterOptions>({
  router: true,
  service: true,
  metadata: true,
  sourceId: true,
  group: true,
  host: true,
  port: true,
  useTls: true,
  heartbeatIntervalMs: true,
  connect: true,
  onCommand: true,
});

const serviceNames = optionNames<ServiceIdentity>({
  serviceId: true,
  serviceType: true,
  name: true,
  version: true,
  capabilities: true,
  groupId: true,
});
const metadataNames = optionNames<ServiceMetadata>({
  labels: true,
  recordTypesHandled: true,
  maxConcurrentRequests: true,
  weight: true,
});
const groupNames = optionNames<JoinGroupRequest>({
  serviceId: true,
  groupId: true,
  stageId: true,
  partitionPreferences: true,
});

/** Options that users put in the wrong place. The nearest name would mislead them. */
const misplaced = {
  tls:
    '"register.connect.tls" for the connection to the router, or "tls" for calls of this service',
  bearerToken: '"register.connect.bearerToken"',
  token: '"register.connect.bearerToken"',
};

/** `ownNames` are the options that only the function `owner` has. */
export function checkOptionNames<Options extends ConnectorOptions>(
  owner: string,
  options: Options,
  ownNames: readonly (keyof Options & string)[],
): void {
  check(owner, options, [...sharedNames, ...ownNames]);
  check(`"tls" of ${owner}`, options.tls, serverTlsNames);
  for (const [name, right] of Object.entries(misplaced)) {
    if (Object(options.register)[name] === undefined) continue;
    throw notAccepted(`register.${name}`, `is not an option; use ${right}`);
  }
  check(`"register" of ${owner}`, options.register, registerNames);
  const { service, metadata, group, connect } = options.register ?? {};
  check(`"register.service" of ${owner}`, service, serviceNames);
  check(`"register.metadata" of ${owner}`, metadata, metadataNames);
  check(`"register.group" of ${owner}`, group, groupNames);
  // The service listens before it connects.
  refuseUnknownConnectOptions(`"register.connect" of ${owner}`, connect);
}

/** An instance of a class has fields for its own methods. */
function check(
  owner: string,
  options: unknown,
  names: readonly string[],
): void {
  if (isPlainObject(options)) refuseUnknownOptions(owner, options, names);
}
