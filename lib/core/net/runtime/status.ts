/**
 * Converts a ConveyorError to a gRPC status and back, with metadata and details. Only this file
 * knows the error texts of grpc-js and the runtime.
 */
import { Buffer } from "node:buffer";
import {
  decodeStatusDetails,
  encodeStatusDetails,
} from "../../../../proto/status_details.ts";
import {
  type CallMetadata,
  Code,
  ConveyorError,
  type NoAnswer,
  ofProgram,
  UnansweredError,
} from "../../../base/errors.ts";
import { proxyErrorHeader } from "../../../base/gateway.ts";
import type { Problem } from "../../../base/problem.ts";
import { errorCodes } from "../http2/protocol/codes.ts";
import { grpc } from "./grpc.ts";
import { bytesOf } from "./message_stream.ts";
import { boundedStatus } from "./status_bounds.ts";

const detailsKey = "grpc-status-details-bin";

/**
 * Names that HTTP/2 forbids or that control the transport. If a user could set them, the call would
 * fail, its status could change, or they would be lost silently.
 */
const reservedNames: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "transfer-encoding",
  "upgrade",
  "http2-settings",
  "host",
  "te",
  "content-type",
  "content-length",
  "accept-encoding",
  "user-agent",
  "grpc-timeout",
  "grpc-encoding",
  "grpc-accept-encoding",
  "grpc-status",
  "grpc-message",
]);

const reservedRule = "the name is reserved for HTTP/2 or gRPC";

function isReserved(name: string): boolean {
  return name.includes(":") || reservedNames.has(name.toLowerCase());
}

/**
 * Texts of grpc-js for a lost connection. For the first one, Deno 2.9.6 reports INTERNAL where Node
 * reports UNAVAILABLE. It can be removed when Deno passes on the reset code. The second and third
 * mean that the socket failed, or was written to after the peer had closed it. The fourth means
 * that the server ended the connection with an error, for instance because the client cancelled too
 * many calls.
 */
const lostConnection: readonly RegExp[] = [
  /^Received RST_STREAM with code 0\b/,
  /internal client error: .*\b(EPIPE|ECONN\w+|ENOTCONN|ESHUTDOWN|EHOST\w+|ENET\w+)\b/,
  /internal client error: This socket has been ended by the other party/,
  /internal client error: Session closed with error code \d/,
  /^Connection dropped$/,
  /^(read|write) E[A-Z]+\b/,
];

/**
 * Text of grpc-js if no connection can be made. After the reason come the time and an empty note.
 * On Windows, an unknown local address can come first.
 */
const unconnected =
  /^No connection established\. Last error: (?:Error: )?(.*?)(?: - Local \(undefined:undefined\))?(?: \(\d{4}-[^)]*\))?\. Resolution note: /s;

/** Text of grpc-js for a call that started just after the server had sent GOAWAY. */
const startedTooLate =
  /^Failed to start HTTP\/2 stream with error .*(GOAWAY|session)/i;

/**
 * Texts of grpc-js for a call that did not reach its server: no address, or no connection in time.
 */
const unsent: readonly RegExp[] = [
  /^Name resolution failed/,
  /^Deadline exceeded.*Waiting for LB pick/s,
];

/** Texts of grpc-js for a call that the server refused unread. */
const refused: readonly RegExp[] = [
  /^Stream refused by server/,
  startedTooLate,
];

/**
 * Texts for a stream that was reset while its connection lives on: those of grpc-js for each code of
 * RST_STREAM and for an end without a status, then that of Envoy for an idle stream.
 */
const reset: readonly RegExp[] = [
  /^Received RST_STREAM with code \d+/,
  /^(Call cancelled|Protocol not secure enough)$/,
  /^Bandwidth exhausted or memory limit exceeded$/,
  /^No status information received$/,
  /^Received HTTP status code (200|408)$/,
  /^stream timeout$/,
];

/** grpc-js turns these codes of RST_STREAM into a status of their own. */
const resetCodes: Readonly<Record<number, number>> = {
  [Code.Canceled]: errorCodes.cancel,
  [Code.ResourceExhausted]: errorCodes.enhanceYourCalm,
};

/** The code of a reset, as far as grpc-js shows it. */
function resetCodeOf({ code, details }: FailedCall): number | undefined {
  const number = /^Received RST_STREAM with code (\d+)/.exec(details)?.[1];
  return number === undefined ? resetCodes[code] : Number(number);
}

const tooLargeForProxy =
  "the request is larger than a proxy allows; in nginx, set client_max_body_size 0";

/** Text of grpc-js for an HTTP status without a gRPC status. */
const bareStatus = /^Received HTTP status code (\d+)/;
/** Text of grpc-js for a page. It reads the first bytes of the page as the length of a message. */
const largeMessage = /^Received message larger than max \((\d+) vs \d+\)/;

/** True if the four bytes of a length are characters of text. */
function isText(length: number): boolean {
  return [24, 16, 8, 0].every((shift) => {
    const byte = length >>> shift & 0xff;
    return byte >= 0x20 && byte < 0x7f || byte >= 0x09 && byte <= 0x0d;
  });
}

/** The reason why a failed call was not answered. Undefined if its service answered it. */
function noAnswer(
  { code, details, metadata }: FailedCall,
): NoAnswer | undefined {
  if (metadata.get(proxyErrorHeader).length > 0) return "proxy";
  const isOneOf = (texts: readonly RegExp[]): boolean =>
    texts.some((text) => text.test(details));
  // A status with headers is the peer's. A proxy that uses grpc-js has the same texts, but for its own last attempt.
  const isOwn = metadata.get("content-type").length === 0;
  if (unconnected.test(details) || isOneOf(unsent)) {
    return isOwn ? "unsent" : "proxy";
  }
  if (isOneOf(refused)) return isOwn ? "refused" : "proxy";
  const length = largeMessage.exec(details)?.[1];
  if (
    bareStatus.test(details) || length !== undefined && isText(Number(length))
  ) return "proxy";
  const mayBeLost = code === grpc.status.INTERNAL ||
    code === grpc.status.UNAVAILABLE;
  if (mayBeLost && isOneOf(lostConnection)) return "lost";
  return isOneOf(reset) ? "proxy" : undefined;
}

/** True if the server refused the call unread. Such a call can be sent again safely. */
export function isRefused(error: unknown): boolean {
  return error instanceof UnansweredError && error.reason === "refused";
}

/** The status of a failed call, from grpc-js. */
export interface FailedCall {
  readonly code: number;
  readonly details: string;
  readonly metadata: grpc.Metadata;
}

/** Creates the error of a client from a status other than OK. */
export function errorFromStatus(
  path: string,
  status: FailedCall,
  ofTls?: Problem,
): ConveyorError {
  const reason = noAnswer(status);
  const unreachable = unconnected.exec(status.details)?.[1];
  const isReset = reason === "proxy" &&
    reset.some((text) => text.test(status.details));
  const httpStatus = Number(bareStatus.exec(status.details)?.[1]) || undefined;
  const isPage = reason === "proxy" && largeMessage.test(status.details);
  const [proxyError] = status.metadata.get(proxyErrorHeader);
  const isLate = startedTooLate.test(status.details);
  const text = proxyError !== undefined
    ? `its proxy failed: ${proxyError}`
    : reason === "lost"
    ? "the connection was lost"
    : isReset
    ? `the server or a proxy reset the stream: ${status.details}`
    : isLate
    ? "the server was closing the connection"
    : unreachable !== undefined
    ? `no connection: ${unreachable}`
    : isPage
    ? "the answer was a web page, which proxies send if the service is unavailable"
    : httpStatus === 413
    ? `${status.details}: ${tooLargeForProxy}`
    : status.details || "no reason given";
  const message = `Cannot call "${path}": ${text}`;
  const metadata = metadataFromGrpc(status.metadata);
  const problem = { ...ofTls, text };
  if (reason !== undefined) {
    // This process resets a stream too, if the server sends more than it may.
    const isOverLimit = knownCode(status.code) === Code.ResourceExhausted;
    const code =
      reason === "lost" || isReset && !isOverLimit || isPage || isLate ||
        proxyError !== undefined
        ? Code.Unavailable
        : knownCode(status.code);
    return new UnansweredError(reason, code, message, {
      metadata,
      httpStatus,
      resetCode: isReset ? resetCodeOf(status) : undefined,
      problem,
      cause: unreachable,
    });
  }
  const trailer = metadata[detailsKey]?.[0];
  const { violations: details, retryDelayMs, related = [] } =
    decodeStatusDetails(
      trailer instanceof Uint8Array ? trailer : new Uint8Array(0),
    );
  return new ConveyorError(knownCode(status.code), message, {
    metadata,
    details,
    related,
    retryDelayMs,
    problem,
  });
}

function knownCode(code: number): Code {
  return Code[code] === undefined ? Code.Unknown : code as Code;
}

/**
 * Creates the status that a server sends. If the error is not a ConveyorError, the status contains
 * only "Internal error", because its text may contain secrets.
 */
export function statusFromError(thrown: unknown): Partial<grpc.StatusObject> {
  if (!(thrown instanceof ConveyorError)) {
    return { code: grpc.status.INTERNAL, details: "Internal error" };
  }
  const metadata = sendableMetadata(thrown.metadata);
  const { code, retryDelayMs } = thrown;
  const { message, details: violations, related = [] } = boundedStatus(thrown);
  if (violations.length + related.length > 0 || retryDelayMs !== undefined) {
    const trailer = encodeStatusDetails(code, message, {
      violations,
      related,
      retryDelayMs,
    });
    metadata.set(detailsKey, Buffer.from(trailer));
  }
  return {
    code: knownCode(code) as number,
    details: message,
    metadata,
  };
}

/**
 * Converts the metadata of an error. Metadata that cannot be sent is dropped, so that the error
 * itself is sent.
 */
function sendableMetadata(metadata: CallMetadata): grpc.Metadata {
  try {
    const own = Object.entries(metadata).filter(([name]) => !isReserved(name));
    return metadataToGrpc(Object.fromEntries(own));
  } catch {
    return new grpc.Metadata();
  }
}

/** Converts metadata of grpc-js. */
export function metadataFromGrpc(metadata: grpc.Metadata): CallMetadata {
  const entries: Record<string, (string | Uint8Array)[]> = {};
  for (const key of Object.keys(metadata.getMap())) {
    entries[key] = metadata.get(key).map((value) =>
      typeof value === "string" ? value : bytesOf(value)
    );
  }
  return entries;
}

/**
 * Converts metadata for grpc-js. Throws InvalidArgument for a name or value that HTTP/2 cannot
 * send.
 */
export function metadataToGrpc(
  entries: Readonly<
    Record<string, string | Uint8Array | readonly (string | Uint8Array)[]>
  >,
): grpc.Metadata {
  const metadata = new grpc.Metadata();
  for (const [key, values] of Object.entries(entries)) {
    if (isReserved(key)) {
      throw ofProgram(
        new ConveyorError(
          Code.InvalidArgument,
          `Cannot send metadata "${key}": ${reservedRule}`,
          {
            details: [{ field: `metadata.${key}`, description: reservedRule }],
          },
        ),
      );
    }
    for (const value of Array.isArray(values) ? values : [values]) {
      try {
        metadata.add(
          key,
          typeof value === "string" ? value : Buffer.from(value),
        );
      } catch (cause) {
        throw ofProgram(
          new ConveyorError(
            Code.InvalidArgument,
            `Cannot send metadata "${key}": ${(cause as Error).message}`,
            {
              cause,
              details: [{
                field: `metadata.${key}`,
                description: (cause as Error).message,
              }],
            },
          ),
        );
      }
    }
  }
  return metadata;
}
