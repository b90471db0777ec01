import { warnAboutRelease } from "../../lib/core/net/runtime/deno_release.ts";

/** A company's proxy cannot reach the servers of tests. Downloads still need it. */
const ownHosts = "localhost,127.0.0.0/8,127.0.0.1,::1,0.0.0.0,.invalid";

/** Warns of an unfit Deno, and lets this process and its children reach loopback without a proxy. */
export function prepareRun(): void {
  warnAboutRelease();
  const given = Deno.env.get("NO_PROXY") ?? Deno.env.get("no_proxy");
  const hosts = given ? `${given},${ownHosts}` : ownHosts;
  for (const name of ["NO_PROXY", "no_proxy"]) Deno.env.set(name, hosts);
}
