// Pure: no I/O, no clock, no randomness.
/**
 * Parses service addresses (`http://host:port`, `https://host:port`, `unix:/path`) into the targets
 * that grpc-js dials.
 */
import { hostFault } from "../../base/address_forms.ts";
import { invalidArgument } from "../../base/errors.ts";

export interface Address {
  /** The address as the user wrote it, for error messages. */
  readonly url: string;
  /** The target that grpc-js resolves. */
  readonly target: string;
  /** True if the connection is encrypted. */
  readonly tls: boolean;
}

const rule = 'must be "http://host:port", "https://host:port" or "unix:/path"';

/** Parses an address. An invalid one throws InvalidArgument with `name` as the field. */
export function parseAddress(url: string, name = "url"): Address {
  if (typeof url !== "string") throw invalidArgument(name, rule, url);
  if (url.startsWith("unix:")) {
    const path = url.slice("unix:".length).replace(/^\/\//, "");
    if (path === "") throw invalidArgument(name, rule, url);
    return { url, target: `unix:${path}`, tls: false };
  }
  const fault = hostFault(url.trim());
  if (fault !== undefined) throw invalidArgument(name, fault, url);
  const parsed = /^https?:\/\//.test(url) && URL.canParse(url)
    ? new URL(url)
    : undefined;
  const tls = parsed?.protocol === "https:";
  if (
    !parsed || !(tls || parsed.protocol === "http:") || parsed.hostname === ""
  ) throw invalidArgument(name, rule, url);
  if (
    parsed.pathname !== "/" || parsed.search || parsed.hash ||
    parsed.username ||
    parsed.password || parsed.port === "0"
  ) {
    throw invalidArgument(name, `${rule}, and nothing after the port`, url);
  }
  const port = parsed.port || (tls ? "443" : "80");
  return { url, target: `dns:${parsed.hostname}:${port}`, tls };
}
