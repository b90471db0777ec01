/**
 * Limits the time that grpc-js waits for a TCP connection. If the machine of an address is gone,
 * nothing refuses the connection, and the kernel tries for two minutes. Only then does grpc-js
 * 1.14.7 resolve the name again.
 *
 * Can be removed when grpc-js limits its attempts, as the gRPC specification requires. The test of
 * this file then passes without it.
 */
import net from "node:net";
import { Http2SubchannelConnector } from "@grpc/grpc-js/build/src/transport.js";
import { isOwnConnection } from "./own_connections.ts";
import { markPatched } from "./patch_mark.ts";

/**
 * Time for a TCP connection. Then the attempt ends, and the host name is resolved again, because it
 * may have another address.
 */
const dialTimeoutMs = 5_000;

type Dial = (
  address: net.NetConnectOpts,
  options: Readonly<Record<string, unknown>>,
) => Promise<net.Socket>;

/** The part of grpc-js that creates connections. */
interface Connector {
  tcpConnect: Dial;
}

/** Limits all connection attempts from now on. Idempotent. */
export function installDialDeadlines(ms: number = dialTimeoutMs): void {
  const connector = Http2SubchannelConnector
    .prototype as unknown as Connector;
  if (!markPatched(connector, "dial deadlines")) return;
  const dial = connector.tcpConnect;
  connector.tcpConnect = function (this: Connector, address, options) {
    // Channels of this package use no HTTP proxy. Other channels of the process may use one.
    return isOwnConnection(options)
      ? connected(address, ms)
      : dial.call(this, address, options);
  };
}

function connected(
  address: net.NetConnectOpts,
  ms: number,
): Promise<net.Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<net.Socket>();
  const socket = net.connect(address);
  const timer = setTimeout(
    () => socket.destroy(new Error(`no answer within ${ms} ms`)),
    ms,
  );
  const onClose = (): void => reject(new Error("Socket closed"));
  socket.once("error", reject);
  socket.once("close", onClose);
  socket.once("connect", () => {
    socket.off("error", reject);
    socket.off("close", onClose);
    resolve(socket);
  });
  return promise.finally(() => clearTimeout(timer));
}
