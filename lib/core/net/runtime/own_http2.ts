/**
 * Gives the channels and servers of this package its own HTTP/2, under Deno and under Node.js. Other
 * users of node:http2 and of grpc-js in this process are not affected.
 */
import http2 from "node:http2";
import { Server } from "@grpc/grpc-js/build/src/server.js";
import { Http2SubchannelConnector } from "@grpc/grpc-js/build/src/transport.js";
import { connect, type ConnectOptions } from "../http2/client.ts";
import {
  createSecureServer,
  createServer,
  type PortBounds,
  type ServerOptions,
} from "../http2/server.ts";
import type { SessionOptions } from "../http2/session.ts";
import { trackEnd } from "./ending_sessions.ts";
import { frameWritten, watchFrames } from "./grpc_frames.ts";
import { handshakeDeadlineMs } from "./handshake_deadlines.ts";
import { isOwnConnection } from "./own_connections.ts";
import { installWholeMessages } from "./whole_messages.ts";
import { markPatched } from "./patch_mark.ts";

/** The part of grpc-js that calls `connect` of node:http2. */
interface Connector {
  createSession(secured: unknown, address: unknown, options: object): unknown;
}

/** The part of grpc-js that creates the servers of node:http2. */
interface Listening {
  readonly options: object;
  createHttp2Server(credentials: unknown): unknown;
}

/** Makes the channels and servers of this package use its HTTP/2 from now on. Idempotent. */
export function installOwnHttp2(): void {
  const connector = Http2SubchannelConnector.prototype as unknown as Connector;
  if (!markPatched(connector, "own http2")) return;
  watchFrames();
  installWholeMessages();
  const { createSession } = connector;
  connector.createSession = function (this: Connector, ...args) {
    return withHttp2For(args[2], () => createSession.apply(this, args));
  };
  const server = Server.prototype as unknown as Listening;
  const { createHttp2Server } = server;
  server.createHttp2Server = function (this: Listening, credentials) {
    return withHttp2For(
      this.options,
      () => createHttp2Server.call(this, credentials),
    );
  };
}

/** The functions of node:http2 that grpc-js calls, made with the HTTP/2 of this package. */
export const ownHttp2 = {
  connect: (
    authority: string,
    options: ConnectOptions,
  ): ReturnType<typeof connect> => {
    const session = connect(authority, { ...options, ...sessionOptions() });
    trackEnd(session);
    return session;
  },
  createServer: (options: ServerOptions): ReturnType<typeof createServer> =>
    createServer({ ...options, ...sessionOptions() }),
  createSecureServer: (
    options: ServerOptions,
  ): ReturnType<typeof createSecureServer> =>
    createSecureServer({ ...options, ...sessionOptions() }),
};

function sessionOptions(): SessionOptions {
  return { onWritten: frameWritten, handshakeTimeoutMs: handshakeDeadlineMs() };
}

/** grpc-js cannot be given another HTTP/2. So node:http2 is changed while `create` runs, which never waits. */
function withHttp2For<T>(
  options: PortBounds,
  create: () => T,
): T {
  if (!isOwnConnection(options)) return create();
  const { connect, createServer, createSecureServer } = http2;
  const { heldBytesMax, crowd } = options;
  Object.assign(http2, ownHttp2, {
    createServer: (given: ServerOptions) =>
      ownHttp2.createServer({ ...given, heldBytesMax, crowd }),
    createSecureServer: (given: ServerOptions) =>
      ownHttp2.createSecureServer({ ...given, heldBytesMax, crowd }),
  });
  try {
    return create();
  } finally {
    Object.assign(http2, { connect, createServer, createSecureServer });
  }
}
