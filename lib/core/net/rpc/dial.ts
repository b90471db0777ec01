/** TLS options for connections to services and other nodes. */
import type { ClientTlsOptions, ConnectOptions } from "../channel_options.ts";
import { requiredObject } from "../../../base/options.ts";
import type { RuledDial } from "../access/plaintext_services.ts";
import type { ServerTlsOptions } from "./server_options.ts";
import { requireCertificates, requireKeyPair } from "../runtime/pem.ts";

/**
 * How a router or sidecar proves its role to other routers and sidecars. Services must not get the
 * token: `ChannelPool.forServices` keeps it from them.
 */
export type Dial = Pick<ConnectOptions, "tls" | "bearerToken"> & RuledDial;

/** Checks `dialTls` and adds the server's own certificate, for peers that require one. */
export function dialOf(
  dialTls: ClientTlsOptions | undefined,
  own: ServerTlsOptions | undefined,
): Pick<ConnectOptions, "tls"> {
  const { ca, cert, key } = requiredObject("dialTls", dialTls ?? {});
  if (ca !== undefined) requireCertificates("dialTls.ca", ca);
  if (cert !== undefined) requireKeyPair("dialTls", cert, key ?? "");
  if (dialTls === undefined && own === undefined) return {};
  const ownCertificate = own && { cert: own.cert, key: own.key };
  return {
    tls: { ...hasCertificate(dialTls) ? {} : ownCertificate, ...dialTls },
  };
}

function hasCertificate(tls: ClientTlsOptions | undefined): boolean {
  return tls?.cert !== undefined || tls?.certFile !== undefined;
}
