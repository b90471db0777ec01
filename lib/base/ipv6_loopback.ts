/** Lets a server on 127.0.0.1 take [::1] too, if the machine and the permissions allow it. */
import { once } from "node:events";
import { createServer } from "node:net";
import { processPermits } from "./permissions.ts";

/** The addresses to bind for `127.0.0.1:port`. No socket takes both loopback addresses, so it gets two. */
export async function withIpv6Loopback(
  address: string,
): Promise<readonly string[]> {
  const [, port] = /^127\.0\.0\.1:([1-9]\d*)$/.exec(address) ?? [];
  if (port === undefined) return [address];
  const host = `[::1]:${port}`;
  const hasTwin = processPermits.query({ name: "net", host }) &&
    await isFree("::1", Number(port));
  return hasTwin ? [address, host] : [address];
}

async function isFree(host: string, port: number): Promise<boolean> {
  try {
    const server = createServer((socket) => socket.destroy());
    await once(server.listen({ host, port }), "listening");
    await once(server.close(), "close");
    return true;
  } catch {
    return false;
  }
}
