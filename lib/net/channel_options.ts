/**
 * Resolves the options of a connection once: defaults, credentials, and the channel arguments of
 * grpc-js.
 */
import { Buffer } from "node:buffer";
import { readFile } from "node:fs/promises";
import { Code, ConveyorError, invalidArgument } from "../base/errors.ts";
import { systemReasonOf } from "../base/platform.ts";
import {
  callTimeoutMs,
  connectTimeoutMs,
  keepaliveTimeMs,
  keepaliveTimeoutMs,
  messageBytesMax,
  nameLookupMs,
  reconnectBackoffMs,
  reconnectBackoffMsMax,
  servicePingMs,
  servicePingTimeoutMs,
} from "./limits.ts";
import { resolveRetryPolicy, type RetryPolicy } from "../base/retry.ts";
import {
  integerOption,
  requiredObject,
  requiredString,
  timeOption,
} from "../base/options.ts";
import { withoutIpServerName } from "./runtime/address_credentials.ts";
import { grpc } from "./runtime/grpc.ts";
import { requireCertificates, requireKeyPair } from "./runtime/pem.ts";
import type { Address } from "./address.ts";
import { requireMetadata, requireSignal } from "./call_options.ts";

/** TLS of a client. Each item is PEM text, or the path of a PEM file in its `…File` form. */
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

/** Options of a connection. */
export interface ConnectOptions {
  /**
   * Time until `connect` fails, in ms. @default 10000; a `SourceClient` and a service wait for ever
   */
  readonly connectTimeoutMs?: number;
  /** Time until a unary call ends with DeadlineExceeded, in ms. @default 30000 */
  readonly timeoutMs?: number;
  /** Cancels `connect` when it aborts. @default undefined */
  readonly signal?: AbortSignal;
  /** How failed calls are retried. @default one attempt */
  readonly retry?: RetryPolicy;
  /**
   * True if calls to routers are retried while the cluster has no leader, which can take long.
   * Calls always wait for a running election.
   * @default true
   */
  readonly waitsForLeader?: boolean;
  /**
   * TLS files and texts for `https://` addresses.
   * @default the runtime's authorities, no certificate
   */
  readonly tls?: ClientTlsOptions;
  /** Sent as `authorization: Bearer …` with every call. @default none */
  readonly bearerToken?: string;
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

/** Keepalive between processes of this package, which allow frequent pings. */
export const quickPings: Required<
  Pick<ConnectOptions, "keepaliveTimeMs" | "keepaliveTimeoutMs">
> = { keepaliveTimeMs, keepaliveTimeoutMs };

/** Connection options with defaults filled in, and the arguments for grpc-js. */
export interface ResolvedConnectOptions {
  readonly connectTimeoutMs: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly retry: Required<RetryPolicy>;
  readonly metadata: Readonly<Record<string, string | Uint8Array>>;
  readonly messageBytesMax: number;
  readonly credentials: grpc.ChannelCredentials;
  readonly channel: grpc.ChannelOptions;
}

/** Checks `options`, fills in the defaults, and reads the PEM files. */
export async function resolveConnectOptions(
  address: Address,
  options: ConnectOptions = {},
): Promise<ResolvedConnectOptions> {
  const {
    metadata = {},
    bearerToken,
    signal,
    tls = {},
    retry = { maxAttempts: 1 },
  } = requiredObject("options", options);
  requiredObject("tls", tls);
  requireSignal(signal);
  requireMetadata(metadata);
  if (bearerToken !== undefined) requireToken(bearerToken);
  const bytesMax = integerOption(
    "messageBytesMax",
    options.messageBytesMax,
    messageBytesMax,
    1,
    2 ** 31 - 1,
  );
  return {
    connectTimeoutMs: timeOption(
      "connectTimeoutMs",
      options.connectTimeoutMs,
      connectTimeoutMs,
    ),
    timeoutMs: timeOption("timeoutMs", options.timeoutMs, callTimeoutMs),
    signal,
    retry: resolveRetryPolicy(retry),
    metadata: bearerToken === undefined
      ? metadata
      : { ...metadata, authorization: `Bearer ${bearerToken}` },
    messageBytesMax: bytesMax,
    credentials: await credentialsFor(address, tls),
    channel: {
      "grpc.max_send_message_length": bytesMax,
      "grpc.max_receive_message_length": bytesMax,
      "grpc.keepalive_time_ms": timeOption(
        "keepaliveTimeMs",
        options.keepaliveTimeMs,
        servicePingMs,
      ),
      "grpc.keepalive_timeout_ms": timeOption(
        "keepaliveTimeoutMs",
        options.keepaliveTimeoutMs,
        servicePingTimeoutMs,
      ),
      "grpc.initial_reconnect_backoff_ms": timeOption(
        "reconnectBackoffMs",
        options.reconnectBackoffMs,
        reconnectBackoffMs,
      ),
      "grpc.max_reconnect_backoff_ms": reconnectBackoffMsMax,
      // A service may return at another address. By default grpc-js resolves names again after 30 s
      // only.
      "grpc.dns_min_time_between_resolutions_ms": nameLookupMs,
      // This package has its own retries. Two layers of them would multiply the attempts.
      "grpc.enable_retries": 0,
      // Connections are direct: a proxy from the environment would see every record.
      "grpc.enable_http_proxy": 0,
      // Clients of the same address must close independently of each other.
      "grpc.use_local_subchannel_pool": 1,
      ...(tls.serverName === undefined ? {} : {
        "grpc.ssl_target_name_override": tls.serverName,
        "grpc.default_authority": tls.serverName,
      }),
    },
  };
}

/** The token is a secret, so errors contain only its length. */
function requireToken(token: unknown): void {
  if (typeof token === "string" && /^[\x21-\x7e]+$/.test(token)) return;
  const found = typeof token === "string"
    ? `${token.length} characters`
    : typeof token;
  throw invalidArgument(
    "bearerToken",
    "must be visible ASCII characters",
    found,
  );
}

async function credentialsFor(
  address: Address,
  tls: ClientTlsOptions,
): Promise<grpc.ChannelCredentials> {
  if (!address.tls) {
    if (Object.keys(tls).length > 0) {
      throw invalidArgument(
        "tls",
        "goes with an https:// address",
        address.url,
      );
    }
    return grpc.credentials.createInsecure();
  }
  const ca = await pem("tls.ca", tls.ca, tls.caFile);
  const cert = await pem("tls.cert", tls.cert, tls.certFile);
  const key = await pem("tls.key", tls.key, tls.keyFile);
  if ((cert === undefined) !== (key === undefined)) {
    throw invalidArgument(
      "tls",
      '"cert" and "key" go together',
      cert === undefined ? "key alone" : "cert alone",
    );
  }
  if (ca !== undefined) requireCertificates("tls.ca", ca);
  if (cert !== undefined) requireKeyPair("tls", cert, key!);
  if (tls.serverName !== undefined) {
    requiredString("tls.serverName", tls.serverName);
  }
  return withoutIpServerName(
    grpc.credentials.createSsl(bufferOf(ca), bufferOf(key), bufferOf(cert)),
  );
}

function bufferOf(text: string | undefined): Buffer | null {
  return text === undefined ? null : Buffer.from(text);
}

/** Reads PEM given as text or as the path of a file. Undefined if neither is given. */
async function pem(
  name: string,
  text: string | undefined,
  file: string | undefined,
): Promise<string | undefined> {
  if (text !== undefined && file !== undefined) {
    throw invalidArgument(
      name,
      `give either it or "${name}File", not both`,
      file,
    );
  }
  if (text !== undefined) return requiredString(name, text);
  if (file === undefined) return undefined;
  requiredString(`${name}File`, file);
  try {
    return await readFile(file, "utf8");
  } catch (cause) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `Cannot read "${name}File" at "${file}": ${systemReasonOf(cause)}`,
      {
        cause,
        details: [{
          field: `${name}File`,
          description: systemReasonOf(cause),
        }],
      },
    );
  }
}
