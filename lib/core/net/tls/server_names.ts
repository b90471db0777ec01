/**
 * The fixed names in the certificates of `conveyor access init` and the chart. With them nobody lists hosts.
 *
 *   dialled          the certificate has    its issuer             accepted
 *   10.0.0.1         conveyor               Conveyor authority     yes
 *   10.0.0.1         conveyor               any other              no: it needs the host, as usual
 *   10.0.0.1         conveyor-sidecar       Conveyor authority     only if the caller wants a sidecar
 *
 * So the key in an application's pod cannot pose as a router, and collect the tokens of routers and operators.
 */
import { checkServerIdentity, type PeerCertificate } from "node:tls";

export const authorityName = "Conveyor authority";
export const routerName = "conveyor";
export const sidecarName = "conveyor-sidecar";

/** The key of a connection's option that says that the server is a sidecar. Programs cannot set it. */
export const callsSidecar: unique symbol = Symbol("calls a sidecar");

export interface SidecarDial {
  readonly [callsSidecar]?: boolean;
}

/** Checks the names of a certificate whose chain has been verified. Undefined if it is accepted. */
export function identityFault(
  host: string,
  certificate: PeerCertificate,
  isSidecar: boolean,
): Error | undefined {
  const fault = checkServerIdentity(host, certificate);
  if (certificate.issuer?.CN !== authorityName) return fault;
  const names = isSidecar ? [sidecarName, routerName] : [routerName];
  const hasName = names.some((name) => !checkServerIdentity(name, certificate));
  return hasName ? undefined : fault;
}
