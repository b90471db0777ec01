/** The proxy of this process, for a request and for its error. */
import { processPermits } from "./permissions.ts";
import { denoVersion } from "./platform.ts";
import { proxiesIn, proxyVariable, throughProxy } from "./proxies.ts";

/** As `throughProxy`. Deno also obeys variables that the process may not read, and the route is then unknown. */
export function throughOwnProxy(url: string, status?: number): string {
  if (denoVersion === undefined || !mayRead("NO_PROXY")) return "";
  return throughProxy(proxiesIn(read), url, status);
}

/** The address of the proxy for a URL with `https://`, with its login. Undefined if no readable variable asks for one. */
export function ownProxyOf(url: string): string | undefined {
  if (throughProxy(proxiesIn(read), url) === "") return undefined;
  const name = proxyVariable(read, "HTTPS_PROXY");
  return name && read(name);
}

/** In the thread of a connector, `process.env` lacks these variables. */
function read(name: string): string | undefined {
  return mayRead(name) ? Deno.env.get(name) : undefined;
}

function mayRead(variable: string): boolean {
  return processPermits.query({ name: "env", variable });
}
