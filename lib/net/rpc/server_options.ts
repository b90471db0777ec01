/**
 * Resolves the options of a gRPC server: TLS, and limits that end hostile and unused connections.
 */
import { Buffer } from "node:buffer";
import {
  concurrentStreamsMax,
  connectionIdleMs,
  keepaliveTimeMs,
  keepaliveTimeoutMs,
  messageBytesMax,
} from "../limits.ts";
import {
  integerOption,
  requiredObject,
  timeOption,
} from "../../base/options.ts";
import { ownConnection } from "../runtime/own_connections.ts";
import { grpc } from "../runtime/grpc.ts";
import { requireCertificates, requireKeyPair } from "../runtime/pem.ts";

/** TLS of a server, as PEM text. */
export interface ServerTlsOptions {
  /** The certificate chain. The server's own certificate comes first. */
  readonly cert: string;
  /** Private key of the certificate. */
  readonly key: string;
  /** Authorities of client certificates. If set, clients need a certificate. @default none */
  readonly clientCa?: string;
}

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

/** The options in the form of grpc-js. */
export interface ResolvedRpcServerOptions {
  readonly credentials: grpc.ServerCredentials;
  readonly server: grpc.ServerOptions;
}

/** Checks `options` and fills in the defaults. */
export function resolveRpcServerOptions(
  options: RpcServerOptions = {},
): ResolvedRpcServerOptions {
  const bytesMax = integerOption(
    "messageBytesMax",
    options.messageBytesMax,
    messageBytesMax,
    1,
    2 ** 31 - 1,
  );
  return {
    credentials: credentialsFor(options.tls),
    server: {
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
    },
  };
}

/** Returns `tls`, or throws InvalidArgument with the invalid item. */
export function requireServerTls(tls: ServerTlsOptions): ServerTlsOptions {
  const { cert, key, clientCa } = requiredObject("tls", tls);
  requireKeyPair("tls", cert, key);
  if (clientCa !== undefined) requireCertificates("tls.clientCa", clientCa);
  return tls;
}

/** Makes the listeners that use `credentials` use `tls` for new connections. */
export function renewCredentials(
  credentials: grpc.ServerCredentials,
  tls: ServerTlsOptions,
): void {
  // The method is protected, so it is called by its name as a string.
  credentials["updateSecureContextOptions"](
    credentialsFor(tls)._getSecureContextOptions(),
  );
}

function credentialsFor(
  tls: ServerTlsOptions | undefined,
): grpc.ServerCredentials {
  if (tls === undefined) return grpc.ServerCredentials.createInsecure();
  const { cert, key, clientCa } = requireServerTls(tls);
  // Root certificates are always set. Otherwise the runtime adds all its authorities to the chain
  // that it sends, and handshakes fail.
  return grpc.ServerCredentials.createSsl(
    Buffer.from(clientCa ?? cert),
    [{ cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }],
    clientCa !== undefined,
  );
}
