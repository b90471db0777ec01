/**
 * Selects the HTTP/2 of grpc-js. By default that is the one of this package. If the variable
 * CONVEYOR_HTTP2 is `node`, it is node:http2 with the guards in this folder. Other users of
 * node:http2 in this process are not affected. The same holds under Node.js.
 */
import http2 from "node:http2";
import { connect, type ConnectOptions } from "../http2/client.ts";
import {
  createSecureServer,
  createServer,
  type ServerOptions,
} from "../http2/server.ts";
import { permittedVariable } from "../../base/permissions.ts";
import { frameWritten, watchFrames } from "./grpc_frames.ts";
import { handshakeDeadlineMs } from "./handshake_deadlines.ts";
import { trackEnd } from "./http2_session_guard.ts";
import { installWholeMessages } from "./whole_messages.ts";

/** The variable that selects the HTTP/2 of grpc-js. */
export const http2Variable = "CONVEYOR_HTTP2";

/** Marks node:http2 as patched, for every copy of this package in the process. */
const installed = Symbol.for("@conveyor/grpc own http2");

type Make = (...args: unknown[]) => unknown;

/** The patched functions of node:http2, for all their overloads. */
interface ReplacedHttp2 {
  [installed]?: true;
  connect: Make;
  createServer: Make;
  createSecureServer: Make;
}

/** True if grpc-js uses the HTTP/2 of this package. */
export function isOwnHttp2Chosen(): boolean {
  return permittedVariable(http2Variable) !== "node";
}

/** Makes grpc-js use the HTTP/2 of this package from now on. Idempotent. */
export function installOwnHttp2(): void {
  const target = http2 as unknown as ReplacedHttp2;
  if (target[installed]) return;
  target[installed] = true;
  watchFrames();
  installWholeMessages();
  const sessions = {
    onWritten: frameWritten,
    handshakeTimeoutMs: handshakeDeadlineMs(),
  };
  replace(target, "connect", 1, (authority, options) => {
    const session = connect(authority as string, {
      ...options as ConnectOptions,
      ...sessions,
    });
    trackEnd(session);
    return session;
  });
  for (
    const [name, create] of [
      ["createServer", createServer],
      ["createSecureServer", createSecureServer],
    ] as const
  ) {
    replace(
      target,
      name,
      0,
      (options) => create({ ...options as ServerOptions, ...sessions }),
    );
  }
}

/**
 * Calls `make` instead of the original function if grpc-js is the caller. Its options are the
 * argument at index `at`.
 */
function replace(
  target: ReplacedHttp2,
  name: "connect" | "createServer" | "createSecureServer",
  at: number,
  make: Make,
): void {
  const original = target[name];
  target[name] = (...args) =>
    isOfGrpcJs(args[at]) ? make(...args) : original.apply(http2, args);
}

/** Recognizes grpc-js by a number that no other caller has a reason to set. */
function isOfGrpcJs(options: unknown): boolean {
  return (options as { readonly maxSendHeaderBlockLength?: number } | undefined)
    ?.maxSendHeaderBlockLength === Number.MAX_SAFE_INTEGER;
}
