/** Finds the TLS socket of a connection that a server has just accepted. */
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

/** node:tls has no event for a socket before its handshake. The socket owns the handle by then. */
export function tlsSocketOf(plain: Socket): TLSSocket | undefined {
  const handle = Reflect.get(plain, "_handle") ?? {};
  return Object.getOwnPropertySymbols(handle).map((key) => handle[key])
    .find((owner) => owner instanceof TLSSocket);
}
