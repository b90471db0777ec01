/**
 * Patches node:http2 if CONVEYOR_HTTP2 is `node`. grpc-js reads the functions of node:http2 at every
 * use, so hooks see all its later sessions and calls. They also see the sessions of other users of
 * node:http2 in this process.
 */
import http2 from "node:http2";
import type {
  ClientHttp2Session,
  Http2Server,
  Http2Session,
  Http2Stream,
  IncomingHttpHeaders,
  ServerHttp2Stream,
} from "node:http2";

/** The role of this process in a connection. */
export type Http2Side = "server" | "client";

/** The options of servers and clients that hooks can replace. */
export interface Http2Options {
  readonly settings?: object;
}

/** Functions that run when node:http2 creates something. */
export interface Http2Hook {
  /** Returns the options to use. */
  options?(options: Http2Options): Http2Options;
  /** Called with a new session, before its other listeners. */
  session?(session: Http2Session, side: Http2Side): void;
  /**
   * Called with the stream and the request headers of a gRPC call, before its other listeners.
   * Hooks see all served calls, and the client calls of grpc-js.
   */
  call?(
    stream: Http2Stream,
    headers: IncomingHttpHeaders,
    side: Http2Side,
  ): void;
}

/** The hooks of the process by name, in order, for every copy of this package. */
const hooksKey = Symbol.for("@conveyor/grpc http2 hooks");
type Hooks = Map<string, Http2Hook>;

/** The patched functions of node:http2, for all their overloads. */
interface HookedHttp2 {
  [hooksKey]?: Hooks;
  createServer(options?: object, ...rest: unknown[]): Http2Server;
  createSecureServer(options?: object, ...rest: unknown[]): Http2Server;
  connect(
    authority: unknown,
    options?: object,
    ...rest: unknown[]
  ): ClientHttp2Session;
}

/** The patched method of a client session, for all its overloads. */
interface Requests {
  request(headers?: unknown, ...rest: unknown[]): Http2Stream;
}

/**
 * Adds a hook for all later sessions and calls. Hooks run in the order in which they were added.
 * Idempotent for the same name.
 */
export function hookHttp2(name: string, hook: Http2Hook): void {
  const target = http2 as unknown as HookedHttp2;
  let hooks = target[hooksKey];
  if (hooks === undefined) {
    hooks = target[hooksKey] = new Map();
    hookServers(target, hooks);
    hookClients(target, hooks);
  }
  if (!hooks.has(name)) hooks.set(name, hook);
}

function hookServers(target: HookedHttp2, hooks: Hooks): void {
  for (const method of ["createServer", "createSecureServer"] as const) {
    const create = target[method];
    target[method] = (options, ...rest) => {
      const server = create.call(http2, optionsBy(hooks, options), ...rest);
      server.prependListener("session", (session) => {
        for (const hook of hooks.values()) hook.session?.(session, "server");
      });
      server.prependListener(
        "stream",
        (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
          if (isGrpc(headers)) callHooks(hooks, stream, headers, "server");
        },
      );
      return server;
    };
  }
}

function hookClients(target: HookedHttp2, hooks: Hooks): void {
  const connect = target.connect;
  target.connect = (authority, options, ...rest) => {
    const session = connect.call(
      http2,
      authority,
      optionsBy(hooks, options),
      ...rest,
    );
    for (const hook of hooks.values()) hook.session?.(session, "client");
    hookRequests(session as unknown as Requests, hooks);
    return session;
  };
}

function hookRequests(session: Requests, hooks: Hooks): void {
  const request = session.request;
  session.request = (headers, ...rest) => {
    const stream = request.call(session, headers, ...rest);
    if (isGrpc(headers) && isOfGrpcJs(headers)) {
      callHooks(hooks, stream, headers, "client");
    }
    return stream;
  };
}

function callHooks(
  hooks: Hooks,
  stream: Http2Stream,
  headers: IncomingHttpHeaders,
  side: Http2Side,
): void {
  for (const hook of hooks.values()) hook.call?.(stream, headers, side);
}

function optionsBy(hooks: Hooks, options?: object): object | undefined {
  // Without options, the first argument may be a listener.
  if (typeof options === "function") return options;
  let hooked: object = { ...options };
  for (const hook of hooks.values()) {
    hooked = { ...hooked, ...hook.options?.(hooked) };
  }
  return hooked;
}

function isGrpc(headers: unknown): headers is IncomingHttpHeaders {
  const type = (headers as IncomingHttpHeaders | undefined)?.["content-type"];
  return type?.startsWith("application/grpc") ?? false;
}

/** Only calls of grpc-js are changed. Other gRPC clients read their streams in other ways. */
function isOfGrpcJs(headers: IncomingHttpHeaders): boolean {
  return headers["user-agent"]?.includes("grpc-node-js/") ?? false;
}
