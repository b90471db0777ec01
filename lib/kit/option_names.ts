/** Warns of unknown options of a service. Handlers are not checked, because they can hold any state. */
import { optionNames, warnOfUnknownOptions } from "../base/unknown_options.ts";
import { isPlainObject } from "../data/payload_views.ts";
import {
  rpcServerNames,
  type RpcServerOptions,
  serverTlsNames,
} from "../net/rpc/server_options.ts";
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

/** `ownNames` are the options that only the function `owner` has. */
export function checkOptionNames<Options extends ConnectorOptions>(
  owner: string,
  options: Options,
  ownNames: readonly (keyof Options & string)[],
): void {
  check(owner, options, [...sharedNames, ...ownNames]);
  check(`"tls" of ${owner}`, options.tls, serverTlsNames);
  check(`"register" of ${owner}`, options.register, registerNames);
}

/** An instance of a class has fields for its own methods. */
function check(
  owner: string,
  options: unknown,
  names: readonly string[],
): void {
  if (isPlainObject(options)) warnOfUnknownOptions(owner, options, names);
}
