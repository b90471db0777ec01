/** Numbers and errors of HTTP/2, named as in RFC 9113. */

/** Types of frames. */
export const frameTypes = {
  data: 0,
  headers: 1,
  priority: 2,
  rstStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goaway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

/** Flags of frames. The first bit has another meaning in SETTINGS and PING. */
export const frameFlags = {
  endStream: 0x01,
  ack: 0x01,
  endHeaders: 0x04,
  padded: 0x08,
  priority: 0x20,
} as const;

/** Numbers of the settings. */
export const settingIds = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

/** Reasons for the end of a stream or a connection. */
export const errorCodes = {
  noError: 0,
  protocolError: 1,
  internalError: 2,
  flowControlError: 3,
  settingsTimeout: 4,
  streamClosed: 5,
  frameSizeError: 6,
  refusedStream: 7,
  cancel: 8,
  compressionError: 9,
  connectError: 10,
  enhanceYourCalm: 11,
  inadequateSecurity: 12,
  http11Required: 13,
} as const;

/** The first bytes of a client. */
export const preface: Uint8Array = new TextEncoder().encode(
  "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
);

/** Length of a frame header. */
export const frameHeadBytes = 9;
/** Window and frame sizes before the peer has sent its settings. */
export const initialWindowBytes = 65_535;
export const initialFrameBytes = 16_384;
/** Largest size of a window. */
export const windowBytesMax: number = 2 ** 31 - 1;
/** The first bit of an id or a window increment is reserved. */
export const idMask = 0x7fff_ffff;

/** An error of the peer that ends the connection. */
export class ConnectionError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** An error of the peer that ends one stream. */
export class StreamError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** Reads a number of four bytes. */
export function uint32At(payload: Uint8Array, at: number): number {
  return (payload[at]! << 24 | payload[at + 1]! << 16 | payload[at + 2]! << 8 |
    payload[at + 3]!) >>> 0;
}
