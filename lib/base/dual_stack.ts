/** Lets a server on every IPv4 interface take IPv6 too, if the machine and the permissions allow it. */
import { processPermits } from "./permissions.ts";

/** The IPv6 form of `0.0.0.0` or `0.0.0.0:port`. Undefined for other hosts, and if it is not permitted. */
export function ipv6Twin(address: string): string | undefined {
  const host = address.replace(/^0\.0\.0\.0(?=:|$)/, "[::]");
  const isPermitted = host !== address &&
    processPermits.query({ name: "net", host });
  return isPermitted ? host : undefined;
}

/**
 * The address to bind in place of `address`. It is `[::]:port` only if that takes IPv4 too, which depends on the
 * system. The runtime cannot ask for it, but such a socket keeps others from the IPv4 port.
 */
export function withIpv6(address: string): string {
  const twin = ipv6Twin(address);
  if (twin === undefined) return address;
  const port = Number(address.split(":")[1]);
  const isIpv4Free = (): boolean => {
    using ipv4 = tryListen("0.0.0.0", port);
    return ipv4 !== undefined;
  };
  if (!isIpv4Free()) return address;
  using ipv6 = tryListen("::", port);
  return ipv6 && !isIpv4Free() ? twin : address;
}

function tryListen(hostname: string, port: number): Disposable | undefined {
  try {
    return Deno.listen({ hostname, port });
  } catch {
    return undefined;
  }
}
