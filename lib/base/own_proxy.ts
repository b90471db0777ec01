/** Names the proxy of this process in the error of a request. */
import { processPermits } from "./permissions.ts";
import { denoVersion } from "./platform.ts";
import { proxiesIn, throughProxy } from "./proxies.ts";

/** As `throughProxy`. Deno also obeys variables that the process may not read, and the route is then unknown. */
export function throughOwnProxy(url: string, status?: number): string {
  if (denoVersion === undefined || !mayRead("NO_PROXY")) return "";
  // In the thread of a connector, `process.env` lacks these variables.
  const read = (name: string) => mayRead(name) ? Deno.env.get(name) : undefined;
  return throughProxy(proxiesIn(read), url, status);
}

function mayRead(variable: string): boolean {
  return processPermits.query({ name: "env", variable });
}
