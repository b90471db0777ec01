/** The TLS settings of every process: its own certificate, and the authorities that it trusts. */
import type { ClientTlsOptions } from "../../core/net/channel_options.ts";
import { invalidArgument } from "../../base/errors.ts";
import type { ServerTlsOptions } from "../../core/net/rpc/server_options.ts";
import type { Configuration } from "./configuration.ts";
import { omitUndefined } from "./omit_undefined.ts";
import type { Setting } from "./setting.ts";

export const tlsSettings: readonly Setting[] = [
  {
    key: "grpc.tls_cert",
    flag: "tls-cert",
    option: "tls.cert",
    rule: { kind: "file" },
    help: "certificate chain, PEM file; turns TLS on",
  },
  {
    key: "grpc.tls_key",
    flag: "tls-key",
    option: "tls.key",
    rule: { kind: "file" },
    help: "private key of the certificate, PEM file",
  },
  {
    key: "grpc.tls_client_ca",
    flag: "tls-client-ca",
    option: "tls.clientCa",
    rule: { kind: "file" },
    help: "authorities of client certificates, PEM file; clients then need one",
  },
  {
    key: "grpc.tls_ca",
    flag: "tls-ca",
    option: "dialTls.ca",
    rule: { kind: "file" },
    help:
      "trusted authorities for connections to https addresses, PEM file (default: the runtime's)",
  },
];

/** Reads the TLS settings. `read` reads the file that a setting names. */
export async function tlsOf(
  config: Configuration,
  read: (key: string) => Promise<string>,
): Promise<
  { readonly server?: ServerTlsOptions; readonly dial?: ClientTlsOptions }
> {
  const used = serverKeys.find((key) => config.text(key) !== undefined);
  for (const needed of used === undefined ? [] : serverKeys.slice(0, 2)) {
    if (config.text(needed) !== undefined) continue;
    throw invalidArgument(
      config.placeOf(needed),
      `must be set together with "${config.placeOf(used!)}"`,
      undefined,
    );
  }
  const text = async (key: string): Promise<string | undefined> =>
    config.text(key) === undefined ? undefined : await read(key);
  const ca = await text("grpc.tls_ca");
  const dial = ca === undefined ? undefined : { ca };
  if (used === undefined) return omitUndefined({ dial });
  // Read one after the other, so that the first unreadable file is always reported.
  const [cert, key, clientCa] = await Array.fromAsync(serverKeys, text);
  const server = { cert: cert!, key: key!, ...omitUndefined({ clientCa }) };
  return omitUndefined({ server, dial });
}

/** The first two need each other. */
const serverKeys = ["grpc.tls_cert", "grpc.tls_key", "grpc.tls_client_ca"];
