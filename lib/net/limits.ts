/**
 * The limits of `lib/net/`. Each name contains the unit, and each comment says what happens at the
 * limit. If users can set a limit, this is the default of the option.
 */

/** Largest message sent or received. A larger one is ResourceExhausted. */
export const messageBytesMax = 64 * 1024 * 1024;
/** Bytes of a stream that wait in the socket. Above this, the writer waits. */
export const streamUnsentBytesMax = 256 * 1024;
/** Time that a passed stream waits for the router's headers. Then it opens anyway, because a proxy can hold them back. */
export const heldHeadersMsMax = 1_000;
/** Smaller buffers are not reused: Node already pools those under 4 KiB. */
export const releasedBytesMin = 4 * 1024;
/** Bytes and messages of a stream that are read ahead. One message is always read. */
export const streamUnreadBytesMax = 256 * 1024;
export const streamUnreadMessagesMax = 16;
/** Size of an error's text and details when sent. The rest is cut and counted. */
export const statusBytesMax = 4 * 1024;

/** Default timeout of unary calls, which then fail with DeadlineExceeded. */
export const callTimeoutMs = 30_000;
/** A call with a distant deadline gets its timer after at most this time. */
export const deadlineTimerDelayMs = 100;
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
/** Time for a server to answer after a call timed out. Then a second connection is opened. */
export const answerMomentMs = 200;
/** How often a call is sent again at once because its server refused it unread. */
export const refusalsMax = 10;
/**
 * Time without a call after which a server closes a connection. The client reconnects by itself.
 */
export const connectionIdleMs = 10 * 60_000;
/** Calls in flight on one connection. The client waits with the next one. */
export const concurrentStreamsMax = 1_000;
/**
 * Header table of a peer at the start, and the largest part of it that is used: calls repeat few
 * headers.
 */
export const headerTableBytes = 4 * 1024;
/** Longer header values do not enter the table, where they would replace many short ones. */
export const indexedHeaderBytesMax = 512;
/** Buffer of a connection for header blocks. A larger block gets its own buffer. */
export const headerBlockBytesKept = 2 * 1024;
/** Number of cached header texts, a power of 2. Longer texts are decoded each time. */
export const headerTextsKept = 64;
export const headerTextBytesKept = 256;
/**
 * Time for a TCP connection. Then the attempt ends, and the host name is resolved again, because it
 * may have another address.
 */
export const dialTimeoutMs = 5_000;
/** Shortest time between two DNS lookups of an unreachable server. */
export const nameLookupMs = 1_000;
/** DNS lookups at once. More of them wait, so that threads are left for files. */
export const nameLookupsMax = 16;
/** First and longest pause before a client dials again. */
export const reconnectBackoffMs = 200;
export const reconnectBackoffMsMax = 5_000;

/** Time for calls to finish when a server closes. Then they are cancelled. */
export const drainTimeoutMs = 10_000;

/** Time that a closing client waits for its connection to end. */
export const sessionEndTimeoutMs = 100;

/** Bytes that a peer may send on a stream, and on a connection, before they are read. */
export const streamWindowBytes = 1024 * 1024;
export const connectionWindowBytes = 4 * 1024 * 1024;

/** Largest read from a plain socket. The rest comes with the next read. */
export const readBufferBytes = 256 * 1024;
/** Largest read with TLS. Deno keeps memory of this size for each connection. */
export const tlsReadBytes = 64 * 1024;
/** Initial buffer for a message that has barely arrived. */
export const initialArrivingBytes = 4 * 1024;
/** A larger message goes to its reader in pieces, because the reader knows its limit. */
export const assembledMessageBytesMax = 4 * 1024 * 1024;
/** Largest HTTP/2 frame from a peer. A larger one ends the connection. */
export const frameBytesMax = 1024 * 1024;
/** Largest frame without message data. A larger one ends the connection. */
export const controlFrameBytesMax = 256 * 1024;
/** Encoded headers of one message, and their frames. A message with more ends the connection. */
export const headerBlockBytesMax = 256 * 1024;
export const headerBlockFramesMax = 64;
/**
 * Decoded headers of one message, with 32 bytes added per field, and their number. A message with
 * more ends its stream.
 */
export const headerListBytesMax = 64 * 1024;
export const headerFieldsMax = 512;
/** Streams that a client cancels early, or makes the server cancel: in a burst, and per second. */
export const streamResetsMax = 2_000;
export const streamResetsPerSecond = 200;
/**
 * Frames without effect, such as empty DATA: in a burst, and per second. A higher rate ends the
 * connection.
 */
export const emptyFramesMax = 1_000;
export const emptyFramesPerSecond = 100;
/** Smaller DATA frames count as empty if the peer also opens its windows by less than this. */
export const tinyFrameBytes = 64;
/** Unread answers to pings and settings. A higher number ends the connection. */
export const answersWaitingMax = 1_000;
/** Closed streams that a connection remembers, to distinguish late frames from errors. */
export const closedStreamsRemembered = 1_024;
/**
 * Received bytes of a connection that wait for their readers. Above this, the peer must stop
 * sending.
 */
export const connectionUnreadBytesMax = 128 * 1024 * 1024;
/** A call that holds no more than this is never ended to save memory. */
export const heldFreeBytes = 16 * 1024;
/** Under a memory limit, a port has so many open calls for each connection that it can have. Further calls are refused. */
export const callsPerConnection = 4;
/** Calls that each connection can have even then. */
export const connectionCallsMin = 2;
/** Further connections and calls, as a share of their bounds, for routers, sidecars and operators. */
export const urgentReserveShare = 1 / 2;
/** Connections above the bound that wait for their first call. With one more, the oldest is closed. */
export const surplusConnectionsMax = 128;
/** A connection with TLS takes the memory of so many plain ones. */
export const tlsConnectionWeight = 2;
/** Unread answers of a client. Above this, the server refuses its next requests. */
export const connectionUnsentBytesMax = 256 * 1024 * 1024;
/** Bytes of a connection that wait in the socket. Above this, messages wait. */
export const socketBytesMax = 1024 * 1024;
/** Buffer for frame headers and small contents. Larger contents are written directly. */
export const frameBufferBytes = 16 * 1024;
export const copiedBytesMax = 2 * 1024;
/**
 * Smaller writes are joined in a buffer, and this many buffers are kept. Larger ones go in pieces.
 */
export const joinedBytesMax = 64 * 1024;
export const joinBuffersKept = 16;
/** Largest write with TLS. Deno encrypts so much at a time, but first copies a whole write into new memory. */
export const tlsWriteBytes = 48 * 1024;
/** Time for a peer to read the last frames of a connection that ends. */
export const socketEndTimeoutMs = 1_000;
/**
 * Time for a client to read the last answers and the GOAWAY when a server closes the connection.
 */
export const answersReadTimeoutMs = 5_000;
/**
 * Time without progress after which a complete answer is dropped because the client does not read
 * it.
 */
export const answerStalledMs = 5 * 60_000;

/** Time between two checks of the files with certificates and tokens. */
export const credentialCheckMs = 1_000;
/** A certificate that expires within this time causes a warning. The warning is repeated daily. */
export const expiryNoticeMs = 14 * 24 * 3_600_000;
export const expiryReminderMs = 24 * 3_600_000;
/** Different warnings about refused clients in one period. Further ones are not logged. */
export const warningsMax = 100;
export const warningsPeriodMs = 60_000;

/** A stream whose peer answers and that lasts so long has worked, even if it was idle. */
export const streamWorkedMs = 500;
/** Streams that fail in a row before that is reported. A restart of the peer usually ends earlier. */
export const streamFailuresUnsaid = 4;
/** Longest silence of a stream that must not be reset, because its work would end. */
export const streamSilenceMs = 5_000;

/** Connections that can wait for a listener. It is the default of node:net. */
export const listenBacklog = 511;
/** A Unix socket is opened again if it has accepted nothing for this many looks after a probe. */
export const socketProbeLooks = 4;

/** Size of a file with an owner's token. A larger file is none, and is not read. */
export const ownerFileBytesMax = 4_096;
