// Pure: no I/O, no clock, no randomness.
/**
 * Tells which proxy Deno's `fetch` takes for a URL, because its errors name only the target.
 *
 * With `HTTP_PROXY=http://ann:secret@gate:3128` and `NO_PROXY=shop.test,10.0.0.0/8`:
 * - `http://api.shop.test` and `http://10.1.2.3` are reached directly.
 * - `https://other.test` is reached directly too, because no variable is set for its scheme.
 * - `http://localhost` is reached "through the proxy gate:3128 of HTTP_PROXY".
 */

/** Holds no login, so the process of a function may get it. */
export interface Proxies {
  /** The address and its variable, as a message names them. */
  readonly http?: string | undefined;
  readonly https?: string | undefined;
  /** The entries of NO_PROXY. */
  readonly exceptions: readonly string[];
}

type ReadVariable = (name: string) => string | undefined;

/** A proxy answers so if it wants a login, or cannot reach the server. */
const proxyStatuses: ReadonlySet<number> = new Set([407, 502, 503, 504]);

export function proxiesIn(read: ReadVariable): Proxies {
  const exceptions = read("NO_PROXY") ?? read("no_proxy") ?? "";
  return {
    http: proxyIn(read, "HTTP_PROXY"),
    https: proxyIn(read, "HTTPS_PROXY"),
    exceptions: exceptions.split(",").map((entry) => entry.trim()),
  };
}

/**
 * The words to append for a failed request, or "" if no proxy can be the cause. `status` is that of the answer, if
 * one came. Under TLS, an answer is the server's own.
 */
export function throughProxy(
  proxies: Proxies,
  url: string,
  status?: number,
): string {
  const { protocol, hostname } = URL.parse(url) ?? {};
  const isSecure = protocol === "https:";
  const proxy = isSecure ? proxies.https : proxies.http;
  if (!proxy || !hostname) return "";
  if (status && (isSecure || !proxyStatuses.has(status))) return "";
  const host = hostname.replace(/^\[|\]$/g, "");
  if (proxies.exceptions.some((entry) => covers(entry, host))) return "";
  return ` through the proxy ${proxy} (to bypass it, add ${host} to NO_PROXY)`;
}

/** The variable that names the proxy. Unlike curl, Deno prefers ALL_PROXY, and capitals. */
export function proxyVariable(
  read: ReadVariable,
  ofScheme: string,
): string | undefined {
  const names = ["ALL_PROXY", "all_proxy", ofScheme, ofScheme.toLowerCase()];
  return names.find((each) => read(each));
}

function proxyIn(read: ReadVariable, ofScheme: string): string | undefined {
  const name = proxyVariable(read, ofScheme);
  if (name === undefined) return undefined;
  const address = read(name)!.replace(/^(.*@|\w+:\/\/)|\/$/gs, "");
  return `${address} of ${name}`;
}

/** In Deno, "*" covers all names, but no IP address. */
function covers(entry: string, host: string): boolean {
  const bits = bitsOf(host);
  if (bits === undefined) {
    return entry === "*" || `.${host}`.endsWith(entry.replace(/^\.?/, "."));
  }
  const [address = "", prefixLength = bits.length] = entry.split("/");
  const network = bitsOf(address);
  return network?.length === bits.length &&
    bits.startsWith(network.slice(0, Number(prefixLength)));
}

/** An IP address as 32 or 128 binary digits. Undefined for a name. */
function bitsOf(host: string): string | undefined {
  if (/^\d+(\.\d+){3}$/.test(host)) return binary(host.split("."), 10, 8);
  const ipv6 = URL.parse(`http://[${host}]`)?.hostname;
  if (ipv6 === undefined) return undefined;
  const [head = "", tail = ""] = ipv6.split("::")
    .map((half) => binary(half.match(/\w+/g) ?? [], 16, 16));
  return head + tail.padStart(128 - head.length, "0");
}

function binary(groups: string[], radix: number, width: number): string {
  return groups
    .map((group) => parseInt(group, radix).toString(2).padStart(width, "0"))
    .join("");
}
