/** The options of a connection, and the token that it sends. */
import { invalidArgument } from "../../base/errors.ts";
import type { RetryPolicy } from "../../base/retry.ts";
import { keepaliveTimeMs, keepaliveTimeoutMs } from "./limits.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../../base/unknown_options.ts";
import type { CallOptions } from "./transport.ts";

/**
 * TLS of a client. Each item is PEM text, or the path of a PEM file in its `…File` form. Files are
 * read again for each new connection.
 */
export interface ClientTlsOptions {
  /** Certificates of trusted authorities. @default those of the runtime */
  readonly ca?: string;
  /** The path of a file with the same content. @default none */
  readonly caFile?: string;
  /** Certificate chain of this client, for servers that ask for one. @default none */
  readonly cert?: string;
  /** The path of a file with the same content. @default none */
  readonly certFile?: string;
  /** Private key of the certificate; required with it. @default none */
  readonly key?: string;
  /** The path of a file with the same content. @default none */
  readonly keyFile?: string;
  /**
   * Name that the server's certificate must have, if it is not the host of the address.
   * @default the host
   */
  readonly serverName?: string;
}

export const clientTlsNames: readonly string[] = optionNames<ClientTlsOptions>({
  ca: true,
  caFile: true,
  cert: true,
  certFile: true,
  key: true,
  keyFile: true,
  serverName: true,
});

/** Options of a connection. */
export interface ConnectOptions {
  /**
   * Time until `connect` fails, in ms. @default 10000; a `SourceClient` and a service wait for ever
   */
  readonly connectTimeoutMs?: number;
  /**
   * Time until a unary call ends with DeadlineExceeded, in ms. Calls that wait for slow work, such as
   * `push`, `apply`, `deregister`, a drain or a snapshot, obey only the `timeoutMs` of the call.
   * @default 30000
   */
  readonly timeoutMs?: number;
  /** Cancels `connect` when it aborts. @default undefined */
  readonly signal?: AbortSignal;
  /** How failed calls are retried. @default one attempt for a service, eight for routers */
  readonly retry?: RetryPolicy;
  /**
   * True if calls to routers are retried while the cluster has no leader, which can take long.
   * Calls always wait for a running election.
   * @default true
   */
  readonly waitsForLeader?: boolean;
  /**
   * True to try several routers in a random order, so that clients with the same list spread over them.
   * @default false
   */
  readonly shuffle?: boolean;
  /**
   * TLS files and texts for `https://` addresses.
   * @default the runtime's authorities, no certificate
   */
  readonly tls?: ClientTlsOptions;
  /**
   * Sent as `authorization: Bearer …` with every call. A function is called each time, so the token
   * can change.
   * @default none
   */
  readonly bearerToken?: string | (() => string);
  /** The host that each request names, for a proxy that routes by it. @default that of the address */
  readonly authority?: string;
  /** Request metadata for every call. @default {} */
  readonly metadata?: Readonly<Record<string, string | Uint8Array>>;
  /** Largest message sent or received, in bytes. @default 67108864 (64 MiB) */
  readonly messageBytesMax?: number;
  /**
   * Idle time after which the client pings the server, in ms. Most gRPC servers close a connection
   * that pings more than once in five minutes.
   * @default 300000 for services, 30000 for a router, 3000 with several routers
   */
  readonly keepaliveTimeMs?: number;
  /**
   * Time until a connection with an unanswered ping is closed, in ms.
   * @default 20000 for services, 10000 for a router, 5000 with several routers
   */
  readonly keepaliveTimeoutMs?: number;
  /** First pause before a lost server is dialled again, in ms. Pauses grow to 5000. @default 200 */
  readonly reconnectBackoffMs?: number;
}

export const connectNames: readonly string[] = optionNames<ConnectOptions>({
  connectTimeoutMs: true,
  timeoutMs: true,
  signal: true,
  retry: true,
  waitsForLeader: true,
  shuffle: true,
  tls: true,
  bearerToken: true,
  authority: true,
  metadata: true,
  messageBytesMax: true,
  keepaliveTimeMs: true,
  keepaliveTimeoutMs: true,
  reconnectBackoffMs: true,
});

const retryNames = optionNames<RetryPolicy>({
  maxAttempts: true,
  initialBackoffMs: true,
  maxBackoffMs: true,
  multiplier: true,
});

export const callNames: readonly string[] = optionNames<CallOptions>({
  timeoutMs: true,
  signal: true,
  metadata: true,
  retry: true,
});

/** Also checks the names inside `tls` and `retry`. */
export function refuseUnknownConnectOptions(
  owner: string,
  options: ConnectOptions | undefined,
): void {
  refuseUnknownOptions(owner, options, connectNames);
  refuseUnknownOptions("tls", options?.tls, clientTlsNames);
  refuseUnknownOptions("retry", options?.retry, retryNames);
}

/** Also checks the names inside `retry`. */
export function refuseUnknownCallOptions(
  options: CallOptions | undefined,
  known: readonly string[] = callNames,
): void {
  refuseUnknownOptions("this call", options, known);
  refuseUnknownOptions("retry", options?.retry, retryNames);
}

/** Keepalive between processes of this package, which allow frequent pings. */
export const quickPings: Required<
  Pick<ConnectOptions, "keepaliveTimeMs" | "keepaliveTimeoutMs">
> = { keepaliveTimeMs, keepaliveTimeoutMs };

/** The metadata that carries a token. Throws InvalidArgument if the token cannot be sent. */
export function authorizationOf(
  token: ConnectOptions["bearerToken"],
): { readonly authorization: string } | undefined {
  if (token === undefined) return undefined;
  const text = typeof token === "function" ? token() : token;
  return { authorization: `Bearer ${requireToken(text, "bearerToken")}` };
}

/** The token is a secret, so errors contain only its length. */
export function requireToken(token: unknown, name: string): string {
  if (typeof token === "string" && /^[\x21-\x7e]+$/.test(token)) return token;
  const found = typeof token === "string"
    ? `${token.length} characters`
    : typeof token;
  throw invalidArgument(name, "must be visible ASCII characters", found);
}
