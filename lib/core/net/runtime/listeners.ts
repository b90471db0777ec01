/** Gives access to the listeners of a server of grpc-js, which has one for each address. */
import type { Server } from "node:net";
import type { grpc } from "./grpc.ts";

/** A private method of grpc-js. */
interface ListenerFactory {
  createHttp2Server(credentials: grpc.ServerCredentials): Server;
}

/** Calls `prepare` with each later listener, before it listens. */
export function onListener(
  server: grpc.Server,
  prepare: (listener: Server) => void,
): void {
  const factory = server as unknown as ListenerFactory;
  const create = factory.createHttp2Server.bind(factory);
  factory.createHttp2Server = (credentials) => {
    const listener = create(credentials);
    prepare(listener);
    return listener;
  };
}
