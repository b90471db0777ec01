/** Reads the secrets of an address, and finds the URLs of its replicas. The router's grants apply to both. */
import type { ServiceAddress } from "../../../../proto/messages/router.ts";
import { hostInUrl } from "../../../base/address_forms.ts";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { forbiddenAddress } from "../../../base/permissions.ts";
import { foundFolder } from "../../../core/net/access/access_folder.ts";
import { parseAddress } from "../../../core/net/address.ts";
import {
  type ClientTlsOptions,
  requireToken,
} from "../../../core/net/channel_options.ts";
import { lookUpHost } from "../../../core/net/late_channel.ts";
import {
  requireCertificates,
  requireKeyPair,
} from "../../../core/net/runtime/pem.ts";
import { serviceName } from "../../../core/net/tls/server_names.ts";
import type { Grants } from "../stages/grants.ts";
import { functionSecrets } from "../stages/secrets.ts";
import { replicasMax } from "./limits.ts";

/** An address with the values of its secrets. */
export interface ServiceTarget {
  readonly url: string;
  readonly token: string | undefined;
  readonly tls: ClientTlsOptions;
}

/**
 * Rejects with PermissionDenied, FailedPrecondition or InvalidArgument if the router cannot use the address. Only a
 * service with the certificate of `access/services` gets to see `ownTls`.
 */
export async function targetOf(
  address: ServiceAddress,
  grants: Grants,
  ownTls?: ClientTlsOptions,
): Promise<ServiceTarget> {
  const written = Object.entries({
    url: address.url,
    token: address.token,
    ...address.tls,
  })
    .filter(([, text]) => typeof text === "string" && text !== "");
  const { secrets } = await functionSecrets(
    Object.fromEntries(written),
    grants,
  );
  const { url = "", token, ...tls } = secrets ?? {};
  const { target, tls: isEncrypted } = parsed(url, address.url);
  if (target.startsWith("dns:")) {
    grants.requireHost(target.slice("dns:".length));
  } else {
    grants.requirePath(target.slice("unix:".length));
    const reason = forbiddenAddress(target);
    if (reason) throw new ConveyorError(Code.PermissionDenied, reason);
  }
  if (address.tls && !isEncrypted) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `"tls" needs a url with https://, found ${quote(url)}`,
    );
  }
  if (tls.ca !== undefined) requireCertificates("tls.ca", tls.ca);
  if (tls.cert !== undefined) requireKeyPair("tls", tls.cert, tls.key ?? "");
  const isOurs = tls.serverName === serviceName &&
    tls.ca === undefined && tls.cert === undefined;
  return {
    url,
    tls: isOurs ? { ...ownTls ?? operatorTls(), ...tls } : tls,
    token: token === undefined ? token : requireToken(token, "token"),
  };
}

/** For `run`, `test` and `once`, which have no certificate of a router. */
function operatorTls(): ClientTlsOptions {
  const files = foundFolder("operator");
  if (files === undefined) return {};
  return { caFile: files.ca, certFile: files.cert, keyFile: files.key };
}

/** One URL for each address of the host. Rejects with Unavailable if it has none. */
export async function replicaUrls(url: string): Promise<readonly string[]> {
  if (url.startsWith("unix:")) return [url];
  const { protocol, hostname, port } = new URL(url);
  if (/^(\[.*\]|[\d.]+)$/.test(hostname)) return [url];
  const found = await lookUpHost(
    hostname,
    Number(port) || (protocol === "https:" ? 443 : 80),
  )
    .catch((error) => {
      throw new ConveyorError(
        Code.Unavailable,
        `Cannot find the host of ${quote(url)}: ${messageOf(error)}`,
      );
    });
  const urls = found.map(({ host, port }) =>
    `${protocol}//${hostInUrl(host)}:${port}`
  );
  return [...new Set(urls)].sort().slice(0, replicasMax);
}

/** The error shows the reference and not its value, which may be a secret. */
function parsed(url: string, written: string): ReturnType<typeof parseAddress> {
  try {
    return parseAddress(url);
  } catch {
    throw new ConveyorError(
      Code.InvalidArgument,
      `"url" must be "http://host:port", "https://host:port" or "unix:/path", found another text in ${
        quote(written)
      }`,
    );
  }
}
