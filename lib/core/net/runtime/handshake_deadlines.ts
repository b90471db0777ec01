/**
 * Ends connections whose peer never answers. grpc-js 1.14.7 waits for the first bytes of a server
 * without a limit, even after its channel is closed. Without this, every attempt to reach a hanging
 * process or a wrong port would keep its connection for ever.
 *
 * Can be removed when grpc-js ends the attempts of closed channels. The test of this file then
 * passes without it.
 */
import type { Socket } from "node:net";
import { Http2SubchannelConnector } from "@grpc/grpc-js/build/src/transport.js";
import { handshakeTimeoutMs } from "../limits.ts";
import { isOwnConnection } from "./own_connections.ts";

/** The timeout of a patched grpc-js, for every copy of this package in the process. */
const installed = Symbol.for("@conveyor/grpc handshake deadlines");

/** Makes the TLS handshake on a connected socket, if the channel has TLS. */
interface Securing {
  waitForReady(): Promise<void>;
  connect(socket: Socket): Promise<{ readonly socket: Socket }>;
}

/** The part of grpc-js that creates connections. `connect` resolves after the first HTTP/2 frame. */
interface Connector {
  connect(
    address: unknown,
    securing: Securing,
    options: object,
  ): Promise<unknown>;
  [installed]?: number;
}

const connector = Http2SubchannelConnector.prototype as unknown as Connector;

/** Limits the handshakes of this package's clients from now on. Idempotent. */
export function installHandshakeDeadlines(
  ms: number = handshakeTimeoutMs,
): void {
  if (connector[installed]) return;
  connector[installed] = ms;
  const connect = connector.connect;
  connector.connect = function (this: Connector, address, securing, options) {
    if (!isOwnConnection(options)) {
      return connect.call(this, address, securing, options);
    }
    let timer: NodeJS.Timeout | undefined;
    const bounded: Securing = {
      waitForReady: () => securing.waitForReady(),
      connect: (plain) =>
        new Promise((resolve, reject) => {
          let secured: Socket | undefined;
          timer = setTimeout(() => {
            const error = new Error(
              `no answer to the handshake within ${ms} ms`,
            );
            // After a rejection, grpc-js destroys the socket itself.
            if (secured) secured.destroy(error);
            else reject(error);
          }, ms);
          // The timer does not keep the process running.
          timer.unref();
          securing.connect(plain).then((result) => {
            secured = result.socket;
            resolve(result);
          }, reject);
        }),
    };
    return connect.call(this, address, bounded, options)
      .finally(() => clearTimeout(timer));
  };
}

/** Time that a client waits for the first HTTP/2 frame. */
export function handshakeDeadlineMs(): number {
  return connector[installed] ?? handshakeTimeoutMs;
}
