/**
 * Limits the number of host names that grpc-js looks up at once. Deno uses the same 32 threads for
 * lookups and for files. If a DNS server does not answer, 32 lookups of grpc-js 1.14.7 occupy all
 * of them. For many seconds, the process can then neither use a file nor connect to another host
 * name.
 */
import { createResolver } from "@grpc/grpc-js/build/src/resolver.js";
import { processPermits } from "../../../base/permissions.ts";
import { markPatched } from "./patch_mark.ts";

/** DNS lookups at once. More of them wait, so that threads are left for files. */
export const nameLookupsMax = 16;

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The part of grpc-js that looks up names. */
interface Resolver {
  lookup(name: string): Promise<readonly Endpoint[]>;
}

/** Limits all lookups from now on. Idempotent. */
export function installNameLookups(max: number = nameLookupsMax): void {
  const resolver: Resolver = Object.getPrototypeOf(resolverOf("127.0.0.1:1"));
  if (!markPatched(resolver, "name lookups")) return;
  const lookup = resolver.lookup;
  const waiting: (() => void)[] = [];
  let pending = 0;
  resolver.lookup = async function (this: Resolver, name) {
    if (pending < max) pending++;
    else await new Promise<void>((resolve) => waiting.push(resolve));
    try {
      return usable(name, await lookup.call(this, name));
    } finally {
      // The next lookup takes the place of this one.
      const next = waiting.shift();
      if (next) next();
      else pending--;
    }
  };
}

/** The addresses of a host, within the same limit as the lookups of channels. */
export function lookUp(
  host: string,
  port: number,
): Promise<readonly Endpoint[]> {
  installNameLookups();
  return resolverOf(`${host}:${port}`).lookup(host);
}

/** Deno's permission for a name does not cover its addresses. Then the socket must get the name. */
function usable(name: string, found: readonly Endpoint[]): readonly Endpoint[] {
  const isPermitted = ({ host, port }: Endpoint): boolean =>
    processPermits.query({
      name: "net",
      host: host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`,
    });
  return !found[0] || found.some(isPermitted)
    ? found
    : [{ host: name, port: found[0].port }];
}

/** grpc-js does not export the class. This instance looks nothing up by itself. */
function resolverOf(path: string): Resolver {
  const resolver = createResolver({ scheme: "dns", path }, () => true, {});
  resolver.destroy();
  return resolver as unknown as Resolver;
}
