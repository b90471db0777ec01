/**
 * Reports connections that end right after the server's settings, for instance during a restart of
 * the server. grpc-js 1.14.7 listens for the end only a few promises after the settings. If it
 * misses the end, it keeps the dead connection, and every later call of the channel fails.
 *
 * Can be removed when grpc-js listens in time. The test of this file then passes without it.
 */
import { Http2SubchannelConnector } from "@grpc/grpc-js/build/src/transport.js";
import { markPatched } from "./patch_mark.ts";

type OnEnd = (hasTooManyPings: boolean) => void;

/** A connection of grpc-js. */
interface Transport {
  /** True once the connection has ended and its listeners were called. */
  readonly disconnectHandled: boolean;
  addDisconnectListener(listener: OnEnd): void;
}

/** The part of grpc-js that creates connections. */
interface Connector {
  connect(...args: unknown[]): Promise<Transport>;
}

/** Patches all connections that are created from now on. Idempotent. */
export function installEarlyGoodbyes(): void {
  const connector = Http2SubchannelConnector.prototype as unknown as Connector;
  if (!markPatched(connector, "early goodbyes")) return;
  const connect = connector.connect;
  connector.connect = async function (this: Connector, ...args) {
    const transport = await connect.apply(this, args);
    const addListener = transport.addDisconnectListener;
    transport.addDisconnectListener = (listener) => {
      if (transport.disconnectHandled) queueMicrotask(() => listener(false));
      else addListener.call(transport, listener);
    };
    return transport;
  };
}
