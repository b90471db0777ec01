/**
 * The limits of `lib/core/net/`. Each name contains the unit, and each comment says what happens at the
 * limit. If users can set a limit, this is the default of the option.
 */

/** Largest message sent or received. A larger one is ResourceExhausted. */
export const messageBytesMax = 64 * 1024 * 1024;
/** Smaller buffers are not reused: Node already pools those under 4 KiB. */
export const releasedBytesMin = 4 * 1024;

/** Default timeout of unary calls, which then fail with DeadlineExceeded. */
export const callTimeoutMs = 30_000;
/** Default timeout of `connect`, which then fails with Unavailable. */
export const connectTimeoutMs = 10_000;
/**
 * Time for a peer to send something on a new connection. Then the next attempt opens another one.
 */
export const handshakeTimeoutMs = 20_000;

/** Idle time after which processes of this package ping each other, to find dead connections. */
export const keepaliveTimeMs = 30_000;
/** Time for the answer to a ping. Then the connection is closed. */
export const keepaliveTimeoutMs = 10_000;
/**
 * The same for services in any language: most gRPC servers close a connection that pings more than
 * once in five minutes.
 */
export const servicePingMs = 5 * 60_000;
export const servicePingTimeoutMs = 20_000;
/** Calls in flight on one connection. The client waits with the next one. */
export const concurrentStreamsMax = 1_000;
/**
 * Header table of a peer at the start, and the largest part of it that is used: calls repeat few
 * headers.
 */
export const headerTableBytes = 4 * 1024;
/** Number of cached header texts, a power of 2. Longer texts are decoded each time. */
export const headerTextsKept = 64;
export const headerTextBytesKept = 256;
/** First and longest pause before a client dials again. */
export const reconnectBackoffMs = 200;
export const reconnectBackoffMsMax = 5_000;

/** Time for calls to finish when a server closes. Then they are cancelled. */
export const drainTimeoutMs = 10_000;

/** Bytes that a peer may send on a stream, and on a connection, before they are read. */
export const streamWindowBytes = 1024 * 1024;
export const connectionWindowBytes = 4 * 1024 * 1024;

/** Largest HTTP/2 frame from a peer. A larger one ends the connection. */
export const frameBytesMax = 1024 * 1024;
/**
 * Decoded headers of one message, with 32 bytes added per field, and their number. A message with
 * more ends its stream.
 */
export const headerListBytesMax = 64 * 1024;
export const headerFieldsMax = 512;
/** Smaller DATA frames count as empty if the peer also opens its windows by less than this. */
export const tinyFrameBytes = 64;
/** Calls that each connection can have even then. */
export const connectionCallsMin = 2;
/** Further connections and calls, as a share of their bounds, for routers, sidecars and operators. */
export const urgentReserveShare = 1 / 2;
/** A connection with TLS takes the memory of so many plain ones. */
export const tlsConnectionWeight = 2;
/**
 * Smaller writes are joined in a buffer, and this many buffers are kept. Larger ones go in pieces.
 */
export const joinedBytesMax = 64 * 1024;
export const joinBuffersKept = 16;

/** A certificate that expires within this time causes a warning. The warning is repeated daily. */
export const expiryNoticeMs = 14 * 24 * 3_600_000;
export const expiryReminderMs = 24 * 3_600_000;

/** A stream whose peer answers and that lasts so long has worked, even if it was idle. */
export const streamWorkedMs = 500;
