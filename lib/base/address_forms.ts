/**
 * The accepted forms of addresses: where a server listens, and where clients connect. Flags and
 * options share these rules, so their errors have the same text.
 */
import { invalidArgument } from "./errors.ts";

/** A form that a text must have. */
export interface TextForm {
  /** The rule as an error states it, such as `must be "host:port"`. */
  readonly rule: string;
  readonly fits: (text: string) => boolean;
}

const tcp = /^(\[[^\]]+\]|[^:[\]]+):(\d{1,5})$/;
const ipv6 = /^\[[\da-f:.]+\]$/i;
/** Labels of up to 63 characters, separated by dots. */
const name = /^(?:[\w\u0080-\uffff-]{1,63}\.)*[\w\u0080-\uffff-]{1,63}\.?$/;
const unix = /^unix:./;
const url = /^https?:\/\//;
/** Finds the host in an entry of a list of addresses, such as `1=host:port` or `name=type@url`. */
const hostOf =
  /^(?:[^/]*[=@])?(?:https?:\/\/)?(\[[^\]]*\]|[^:/?#@[\]]+)(?::\d+)?\/?$/;

/** The host that a server listens on. */
export const hostForm: TextForm = {
  rule: 'must be a name or an address, of IPv6 as "[::]"',
  fits: (text) => isTcp(`${text}:0`, 0),
};

/**
 * The host of an address that consists of host and port. The rules exclude names that end in a
 * number, because URLs treat them as IPv4 addresses. They also exclude zones, which have a meaning
 * on one machine only.
 */
export const dialledHostForm: TextForm = {
  rule:
    "must be an IP address without a zone, or a name that does not end in a number, without a scheme or a port",
  fits: (text) => isHost(hostInUrl(text)),
};

/** Formats a host for a URL, with an IPv6 address in brackets. */
export function hostInUrl(host: string): string {
  return host.includes(":") && !host.startsWith("[") ? `[${host}]` : host;
}

/** The URL of a registered endpoint. */
export function endpointUrl(
  { host, port, useTls }: {
    readonly host: string;
    readonly port: number;
    readonly useTls: boolean;
  },
): string {
  return `${useTls ? "https" : "http"}://${hostInUrl(host)}:${port}`;
}

/** Formats a host without a URL, with an IPv6 address without brackets. */
export function bareHost(host: string): string {
  return host.replace(/^\[(.+)\]$/, "$1");
}

/** A client's address in its usual form. A socket of both families writes IPv4 as `::ffff:10.0.0.7`. */
export function plainClient(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, "");
}

/** Also accepts an IP address without a port. `withPort` completes it. */
export function orBareIp({ rule, fits }: TextForm): TextForm {
  return { rule, fits: (text) => fits(withPort(text, 0)) };
}

/** Adds the port to an IP address that has none. */
export function withPort(address: string, port: number | string): string {
  const isBare = ipv6.test(address) || /^\d+(\.\d+){3}$/.test(address);
  return isBare ? `${address}:${port}` : address;
}

/** The address that a gRPC server listens on. Port 0 selects a free port. */
export const listenForm: TextForm = {
  rule: 'must be "host:port", "[ipv6]:port" or "unix:/path"',
  fits: (text) => unix.test(text) || isTcp(text, 0),
};

/** The TCP address that a server listens on. Port 0 selects a free port. */
export const tcpListenForm: TextForm = {
  rule: 'must be "host:port" or "[ipv6]:port"',
  fits: (text) => isTcp(text, 0),
};

/** The TCP address that a server listens on, or "off" for no server. */
export const httpOrOff: TextForm = {
  rule: `${tcpListenForm.rule}, or off`,
  fits: (text) => text === "off" || tcpListenForm.fits(text),
};

/** The address of a router. */
export const routerForm: TextForm = {
  rule: 'must be "host:port", "http://host:port" or "https://host:port"',
  fits: (text) => isTcp(text.replace(url, ""), 1),
};

/** The address that a client connects to. The scheme and the port are optional. */
export const dialForm: TextForm = {
  rule:
    'must be "http://host:port", "https://host:port", "host:port" or "unix:/path"',
  fits: (text) => {
    const address = text.replace(url, "").replace(/\/$/, "");
    return unix.test(text) ||
      isTcp(/:\d+$/.test(address) ? address : `${address}:1`, 1);
  },
};

/**
 * Checks the value of an option. Throws InvalidArgument with the option, the rule and the value.
 */
export function formOption(
  name: string,
  value: unknown,
  { rule, fits }: TextForm,
): string {
  if (typeof value === "string" && fits(value)) return value;
  throw invalidArgument(name, hostFault(value) ?? rule, value);
}

/** Describes a bad host in an address that otherwise has the right form. */
export function hostFault(address: unknown): string | undefined {
  const host = typeof address === "string"
    ? hostOf.exec(address)?.[1]
    : undefined;
  if (host === undefined || host === address || isHost(host)) return undefined;
  return `its host ${dialledHostForm.rule}`;
}

/** The URL of a router. `scheme` applies if the address has none. */
export function routerUrl(
  name: string,
  address: string,
  scheme: "http" | "https",
): string {
  formOption(name, address, routerForm);
  return url.test(address) ? address : `${scheme}://${address}`;
}

/** The URL that a client connects to. `scheme` applies if the address has none. */
export function dialUrl(
  name: string,
  address: string,
  scheme: "http" | "https" = "http",
): string {
  formOption(name, address, dialForm);
  return url.test(address) || unix.test(address)
    ? address
    : `${scheme}://${address}`;
}

/** True if a host, as a URL has it, is this machine. */
export function isLoopback(hostname: string): boolean {
  return hostname === "localhost" || hostname === "[::1]" ||
    /^127\.\d+\.\d+\.\d+$/.test(hostname);
}

/** The host of `host:port`. */
export function hostIn(address: string): string {
  return address.slice(0, address.lastIndexOf(":"));
}

/** True if a URL that a client dials leads to this machine. */
export function isLocalUrl(url: string): boolean {
  return unix.test(url) || isLoopback(new URL(url).hostname);
}

/** True if only this machine can reach a server that listens on the address. */
export function isLocalAddress(address: string): boolean {
  return unix.test(address) || isLoopback(address.replace(/:\d+$/, ""));
}

function isTcp(text: string, portMin: number): boolean {
  const [, host = "", port = "-1"] = tcp.exec(text) ?? [];
  return isHost(host) && Number(port) >= portMin && Number(port) <= 65_535;
}

/** True if a host can be used in a URL, because connections are made by URL. */
function isHost(host: string): boolean {
  return (ipv6.test(host) || name.test(host)) && URL.canParse(`http://${host}`);
}

/** The URL at which this machine reaches a server that listens on `address`. */
export function listenerUrl(address: string, hasTls: boolean): string {
  if (address.startsWith("unix:")) return address;
  // Windows cannot dial the address that stands for all interfaces.
  const near = address.replace(/^0\.0\.0\.0:/, "127.0.0.1:")
    .replace(/^\[::\]:/, "[::1]:");
  return `${hasTls ? "https" : "http"}://${near}`;
}
