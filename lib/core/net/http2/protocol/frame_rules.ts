/**
 * Checks frame headers by the rules that do not depend on the state of the connection (RFC 9113,
 * section 6).
 */
import { frameBytesMax } from "../../limits.ts";
import { ConnectionError, errorCodes, frameTypes } from "./codes.ts";

/** Largest frame without message data. A larger one ends the connection. */
export const controlFrameBytesMax = 256 * 1024;

/** Payload sizes of the frames that have a fixed size. */
const payloadBytes: ReadonlyMap<number, number> = new Map([
  [frameTypes.priority, 5],
  [frameTypes.rstStream, 4],
  [frameTypes.ping, 8],
  [frameTypes.windowUpdate, 4],
]);
/** Frames of the whole connection, and frames of a stream. WINDOW_UPDATE can be either. */
const ofConnection: ReadonlySet<number> = new Set([
  frameTypes.settings,
  frameTypes.ping,
  frameTypes.goaway,
]);
const ofStream: ReadonlySet<number> = new Set([
  frameTypes.data,
  frameTypes.headers,
  frameTypes.priority,
  frameTypes.rstStream,
  frameTypes.continuation,
]);

/** Throws ConnectionError if the frame header is invalid. */
export function requireHead(
  type: number,
  streamId: number,
  length: number,
): void {
  const size = payloadBytes.get(type);
  if (length > frameBytesMax || size !== undefined && length !== size) {
    throw new ConnectionError(
      errorCodes.frameSizeError,
      `A frame of type ${type} has ${length} bytes`,
    );
  }
  if (type !== frameTypes.data && length > controlFrameBytesMax) {
    throw new ConnectionError(
      errorCodes.enhanceYourCalm,
      `A frame of type ${type} has ${length} bytes, and the limit is ${controlFrameBytesMax}`,
    );
  }
  if (streamId === 0 ? ofStream.has(type) : ofConnection.has(type)) {
    throw new ConnectionError(
      errorCodes.protocolError,
      `A frame of type ${type} is not permitted on stream ${streamId}`,
    );
  }
}
