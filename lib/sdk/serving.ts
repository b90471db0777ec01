/** Decides how a service listens and registers, from its options and its access folder. */
import {
  rpcServerNames,
  type RpcServerOptions,
  type ServerTlsOptions,
} from "../core/net/rpc/server_options.ts";
import { defaultAddress } from "./default_address.ts";
import {
  type ResolvedRegisterOptions,
  resolveRegisterOptions,
} from "./register_options.ts";
import type { ConnectorOptions } from "./serve.ts";
import {
  connectionOf,
  needsFolderTls,
  serviceFolderFor,
} from "./service_folder.ts";

export interface Serving {
  readonly address: string;
  readonly tls: ServerTlsOptions | undefined;
  /** True if `tls` comes from the access folder. */
  readonly isOfFolder: boolean;
  readonly register: ResolvedRegisterOptions | undefined;
}

/** `service` is the full name of the gRPC service. */
export function servingOf(options: ConnectorOptions, service: string): Serving {
  const given = options.register === undefined
    ? undefined
    : resolveRegisterOptions(options.register, service);
  const folder = given && serviceFolderFor(given);
  const folderTls = given && needsFolderTls(options, given)
    ? folder?.tls
    : undefined;
  const tls = folderTls ?? options.tls;
  return {
    address: options.address ??
      defaultAddress(folderTls ? { tls: folderTls } : options),
    tls,
    isOfFolder: folderTls !== undefined,
    register: given && {
      ...given,
      connect: connectionOf(given, folder),
      useTls: given.useTls ?? tls !== undefined,
    },
  };
}

/** As `{ ...options, tls }`, but with the getters of a class. */
export function withTls(
  options: RpcServerOptions,
  tls: ServerTlsOptions | undefined,
): RpcServerOptions {
  const own = rpcServerNames
    .map((name) => [name, options[name as keyof RpcServerOptions]]);
  return { ...Object.fromEntries(own), tls };
}
