/**
 * Resolves the options of a connection once: defaults, credentials, and the channel arguments of
 * grpc-js.
 */
import { readFile } from "node:fs/promises";
import { requireCertificateCheck } from "../../base/certificate_check.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  ofProgram,
} from "../../base/errors.ts";
import { systemReasonOf } from "../../base/platform.ts";
import {
  callTimeoutMs,
  connectTimeoutMs,
  messageBytesMax,
  reconnectBackoffMs,
  reconnectBackoffMsMax,
  servicePingMs,
  servicePingTimeoutMs,
} from "./limits.ts";
import type { RetryPolicy } from "../../base/retry.ts";
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import {
  integerOption,
  requiredObject,
  requiredString,
  timeOption,
} from "../../base/options.ts";
import { ClientCredentials, type ClientPem } from "./tls/client_credentials.ts";
import { wantedServer, type WantingDial } from "./tls/server_names.ts";
import type { grpc } from "./runtime/grpc.ts";
import { ownConnection } from "./runtime/own_connections.ts";
import { requireCertificates, requireKeyPair } from "./runtime/pem.ts";
import type { Address } from "./address.ts";
import { requireMetadata, requireSignal } from "./call_options.ts";
import {
  authorizationOf,
  type ClientTlsOptions,
  type ConnectOptions,
  refuseUnknownConnectOptions,
} from "./channel_options.ts";

/** Shortest time between two DNS lookups of an unreachable server. */
const nameLookupMs = 1_000;

/** Connection options with defaults filled in, and the arguments for grpc-js. */
export interface ResolvedConnectOptions {
  readonly connectTimeoutMs: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly retry: Required<RetryPolicy>;
  readonly metadata: Readonly<Record<string, string | Uint8Array>>;
  readonly messageBytesMax: number;
  readonly bearerToken: ConnectOptions["bearerToken"];
  readonly credentials: ClientCredentials;
  readonly channel: grpc.ChannelOptions;
}

/** Checks `options`, fills in the defaults, and reads the PEM files. */
export async function resolveConnectOptions(
  address: Address,
  options: ConnectOptions & WantingDial = {},
): Promise<ResolvedConnectOptions> {
  const {
    metadata = {},
    bearerToken,
    signal,
    tls = {},
    retry = { maxAttempts: 1 },
  } = requiredObject("options", options);
  requiredObject("tls", tls);
  refuseUnknownConnectOptions("a connection", options);
  requireSignal(signal);
  requireMetadata(metadata);
  if (typeof bearerToken !== "function") authorizationOf(bearerToken);
  const readPem = () => pemOf(address, tls);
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
    metadata,
    bearerToken,
    messageBytesMax: bytesMax,
    credentials: new ClientCredentials(
      await readPem(),
      readPem,
      options[wantedServer],
    ),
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
      ...ownConnection,
      // Clients of the same address must close independently of each other.
      "grpc.use_local_subchannel_pool": 1,
      ...(tls.serverName === undefined ? {} : {
        "grpc.ssl_target_name_override": tls.serverName,
        "grpc.default_authority": tls.serverName,
      }),
      ...options.authority !== undefined && {
        "grpc.default_authority": requiredString(
          "authority",
          options.authority,
        ),
      },
    },
  };
}

/** Reads and checks the certificates. Undefined for an address without TLS. */
async function pemOf(
  address: Address,
  tls: ClientTlsOptions,
): Promise<ClientPem | undefined> {
  if (!address.tls) {
    if (Object.keys(tls).length > 0) {
      throw invalidArgument(
        "tls",
        "goes with an https:// address",
        address.url,
      );
    }
    return undefined;
  }
  requireCertificateCheck();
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
  return { ca, cert, key };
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
    throw ofProgram(
      new ConveyorError(
        Code.InvalidArgument,
        `Cannot read "${name}File" at "${file}": ${systemReasonOf(cause)}`,
        {
          cause,
          details: [{
            field: `${name}File`,
            description: systemReasonOf(cause),
          }],
        },
      ),
    );
  }
}
