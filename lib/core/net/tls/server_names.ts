/**
 * The fixed names in the certificates of `conveyor access init` and the chart. With them nobody lists hosts.
 *
 *   dialled          the certificate has    its issuer             accepted
 *   10.0.0.1         conveyor               Conveyor authority     yes
 *   10.0.0.1         conveyor               any other              no: it needs the host, as usual
 *   10.0.0.1         conveyor-sidecar       Conveyor authority     only if the caller wants a sidecar
 *   10.0.0.1         conveyor-service       Conveyor authority     only if the caller wants a service
 *
 * So the key in an application's pod cannot pose as a router, and collect the tokens of routers and operators.
 */
import { checkServerIdentity, type PeerCertificate } from "node:tls";

export const authorityName = "Conveyor authority";
export const routerName = "conveyor";
export const sidecarName = "conveyor-sidecar";
export const serviceName = "conveyor-service";
export const operatorName = "conveyor-operator";

/** The fixed names that a caller accepts, by the server that it wants. */
const fixedNames = {
  router: [routerName],
  sidecar: [sidecarName, routerName],
  service: [serviceName, routerName],
  /** A pipeline chooses an address, and must not reach a router with a router's certificate. */
  address: [serviceName],
} as const;

export type WantedServer = keyof typeof fixedNames;

/** The key of a connection's option that says which server it wants. Programs cannot set it. */
export const wantedServer: unique symbol = Symbol("wanted server");

export interface WantingDial {
  /** @default "router" */
  readonly [wantedServer]?: WantedServer;
}

/** Checks the names of a certificate whose chain has been verified. Undefined if it is accepted. */
export function identityFault(
  host: string,
  certificate: PeerCertificate,
  wanted: WantedServer,
): Error | undefined {
  const fault = checkServerIdentity(host, certificate);
  if (certificate.issuer?.CN !== authorityName) return fault;
  const hasName = fixedNames[wanted]
    .some((name) => !checkServerIdentity(name, certificate));
  return hasName ? undefined : fault;
}
