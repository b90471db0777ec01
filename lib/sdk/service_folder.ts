/**
 * Lets the folder `access/services` stand in for the options of a registered service that its program has not set.
 *
 *   register.router    the router calls    from the folder
 *   http://…           anywhere            nothing, because such a router has no certificate
 *   https://…          127.0.0.1           the token, and the authority
 *   https://…          10.0.0.5            also the certificate, and callers need one too
 */
import { readFileSync } from "node:fs";
import {
  hostIn,
  hostInUrl,
  isLocalUrl,
  isLoopback,
} from "../base/address_forms.ts";
import { Code, messageOf } from "../base/errors.ts";
import { log } from "../base/log.ts";
import { permittedVariable } from "../base/permissions.ts";
import {
  accessDirDefault,
  type AccessFolder,
  hasFile,
  isOfServices,
  placesOf,
} from "../core/net/access/access_folder.ts";
import type { ConnectOptions } from "../core/net/channel_options.ts";
import { headerGate } from "../core/net/rpc/header_gate.ts";
import type { ServerTlsOptions } from "../core/net/rpc/server_options.ts";
import {
  operatorName,
  routerName,
  sidecarName,
} from "../core/net/tls/server_names.ts";
import { type RegisterOptions, routersOf } from "./register_options.ts";
import type { ConnectorOptions } from "./serve.ts";

/** The texts of the folder. A chart with the user's own tokens writes no token. */
export interface ServiceFolder {
  readonly tls: Required<ServerTlsOptions>;
  readonly token: string | undefined;
}

const callerNames: readonly string[] = [routerName, sidecarName, operatorName];

/** Undefined if the routers have no TLS, or if the folder is missing or that of another role. */
export function serviceFolderFor(
  register: RegisterOptions,
): ServiceFolder | undefined {
  const hasTls = routersOf(register).every((url) => url.startsWith("https:"));
  if (!hasTls) return undefined;
  const directory = permittedVariable("CONVEYOR_ACCESS_DIR") ||
    accessDirDefault;
  try {
    const files = placesOf("services", directory).find(isOfServices);
    return files && textsOf(files);
  } catch (error) {
    // The folder can belong to a router that runs as another user.
    const reason = messageOf(error);
    log.warn("Access folder not used", { folder: directory, reason });
    return undefined;
  }
}

/** The options for the connection to the routers. A program that names an authority can mean another cluster, which must not get the token. */
export function connectionOf(
  register: RegisterOptions,
  folder: ServiceFolder | undefined,
): ConnectOptions {
  const connect = register.connect ?? {};
  const hasAuthority = (connect.tls?.ca ?? connect.tls?.caFile) !== undefined;
  if (folder === undefined || hasAuthority) return connect;
  const bearerToken = connect.bearerToken ?? folder.token;
  return {
    ...connect,
    tls: { ...connect.tls, ca: folder.tls.clientCa },
    ...bearerToken !== undefined && { bearerToken },
  };
}

/** True if the program leaves TLS to the folder, and registers an address that other machines can call. With `useTls`, a proxy has the TLS. */
export function needsFolderTls(
  { address, tls }: ConnectorOptions,
  register: RegisterOptions,
): boolean {
  if (tls !== undefined || register.useTls !== undefined) return false;
  const host = register.host ?? (address && hostIn(address));
  return host === undefined
    ? !routersOf(register).every(isLocalUrl)
    : !isLoopback(hostInUrl(host));
}

/** Refuses a caller that has another certificate of the authority. */
export function callerGate(): ReturnType<typeof headerGate> {
  return headerGate(({ certificateNames }) => {
    const isKnown = certificateNames().some((name) =>
      callerNames.includes(name)
    );
    return isKnown ? undefined : {
      code: Code.Unauthenticated,
      message:
        "The service admits only routers, sidecars and the operator, and the call has another certificate",
    };
  });
}

function textsOf({ cert, key, ca, token }: AccessFolder): ServiceFolder {
  const read = (path: string): string => readFileSync(path, "utf8");
  return {
    tls: { cert: read(cert), key: read(key), clientCa: read(ca) },
    token: hasFile(token) ? read(token).trim() : undefined,
  };
}
