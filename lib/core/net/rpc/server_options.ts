/**
 * Resolves the options of a gRPC server: TLS, and limits that end hostile and unused connections.
 */
import {
  concurrentStreamsMax,
  keepaliveTimeMs,
  keepaliveTimeoutMs,
  messageBytesMax,
} from "../limits.ts";
import {
  integerOption,
  requiredObject,
  timeOption,
} from "../../../base/options.ts";
import { ownConnection } from "../runtime/own_connections.ts";
import type { grpc } from "../runtime/grpc.ts";
import { requireCertificates, requireKeyPair } from "../runtime/pem.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../../../base/unknown_options.ts";

/**
 * Time without a call after which a server closes a connection. The client reconnects by itself.
 */
export const connectionIdleMs = 10 * 60_000;

/** TLS of a server, as PEM text. */
export interface ServerTlsOptions {
  /** The certificate chain. The server's own certificate comes first. */
  readonly cert: string;
  /** Private key of the certificate. */
  readonly key: string;
  /** Authorities of client certificates. If set, clients need a certificate. @default none */
  readonly clientCa?: string;
}

export const serverTlsNames: readonly string[] = optionNames<ServerTlsOptions>({
  cert: true,
  key: true,
  clientCa: true,
});

/** Options of a gRPC server. */
export interface RpcServerOptions {
  /** Certificates. Without them, connections are not encrypted. @default none */
  readonly tls?: ServerTlsOptions;
  /** Largest message received or sent, in bytes. @default 67108864 (64 MiB) */
  readonly messageBytesMax?: number;
  /** Calls in flight on one connection. The client waits with further ones. @default 1000 */
  readonly concurrentStreamsMax?: number;
  /** Time without a call after which a connection is closed, in ms. @default 600000 */
  readonly connectionIdleMs?: number;
  /** Idle time after which the server pings a client, in ms. @default 30000 */
  readonly keepaliveTimeMs?: number;
  /** Time until a connection with an unanswered ping is closed, in ms. @default 10000 */
  readonly keepaliveTimeoutMs?: number;
}

export const rpcServerNames: readonly string[] = optionNames<RpcServerOptions>({
  tls: true,
  messageBytesMax: true,
  concurrentStreamsMax: true,
  connectionIdleMs: true,
  keepaliveTimeMs: true,
  keepaliveTimeoutMs: true,
});

/** Checks `options`, and returns its limits with their defaults in the form of grpc-js. */
export function resolveRpcServerOptions(
  options: RpcServerOptions = {},
): grpc.ServerOptions {
  const bytesMax = integerOption(
    "messageBytesMax",
    options.messageBytesMax,
    messageBytesMax,
    1,
    2 ** 31 - 1,
  );
  if (options.tls !== undefined) requireServerTls(options.tls);
  refuseUnknownOptions("tls", options.tls, serverTlsNames);
  return {
    ...ownConnection,
    "grpc.max_receive_message_length": bytesMax,
    "grpc.max_send_message_length": bytesMax,
    "grpc.max_concurrent_streams": integerOption(
      "concurrentStreamsMax",
      options.concurrentStreamsMax,
      concurrentStreamsMax,
      1,
      2 ** 31 - 1,
    ),
    "grpc.max_connection_idle_ms": timeOption(
      "connectionIdleMs",
      options.connectionIdleMs,
      connectionIdleMs,
    ),
    "grpc.keepalive_time_ms": timeOption(
      "keepaliveTimeMs",
      options.keepaliveTimeMs,
      keepaliveTimeMs,
    ),
    "grpc.keepalive_timeout_ms": timeOption(
      "keepaliveTimeoutMs",
      options.keepaliveTimeoutMs,
      keepaliveTimeoutMs,
    ),
  };
}

/** Returns `tls`, or throws InvalidArgument with the invalid item. */
export function requireServerTls(tls: ServerTlsOptions): ServerTlsOptions {
  const { cert, key, clientCa } = requiredObject("tls", tls);
  requireKeyPair("tls", cert, key);
  if (clientCa !== undefined) requireCertificates("tls.clientCa", clientCa);
  return tls;
}
