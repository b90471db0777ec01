/**
 * Encodes the entries of the log. An entry contains a command, the id of its request, and the time
 * of the leader. The id makes sure that a repeated command is applied once. Replicated state uses
 * no other clock. A new leader first commits an entry without data.
 */
import { invariant } from "../../../base/invariant.ts";
import { requestIdBytes } from "../../../base/metadata_keys.ts";

/** First byte of an entry of level 0. Each further level adds 1. */
const firstFormat = 1;
const headerBytes = 1 + 8 + requestIdBytes;

/** A command with its header. */
export interface Envelope {
  /** Unique among all requests for as long as they can be repeated. */
  readonly requestId: Uint8Array;
  readonly atMs: number;
  readonly command: Uint8Array;
  /** The version whose rules apply to the command. */
  readonly level: number;
}

/** Encodes an envelope as the data of an entry. */
export function encodeEnvelope(envelope: Envelope): Uint8Array {
  const { requestId, atMs, command, level } = envelope;
  invariant(
    requestId.length === requestIdBytes,
    "request id has the wrong length",
  );
  const data = new Uint8Array(headerBytes + command.length);
  data[0] = firstFormat + level;
  new DataView(data.buffer).setFloat64(1, atMs);
  data.set(requestId, 9);
  data.set(command, headerBytes);
  return data;
}

/**
 * Decodes the data of an entry. The result contains views of `data`. Undefined if its level is
 * above `levelMax`.
 */
export function decodeEnvelope(
  data: Uint8Array,
  levelMax: number,
): Envelope | undefined {
  if (data.length < headerBytes) return undefined;
  const level = data[0]! - firstFormat;
  if (level < 0 || level > levelMax) return undefined;
  return {
    level,
    atMs: new DataView(data.buffer, data.byteOffset).getFloat64(1),
    requestId: data.subarray(9, headerBytes),
    command: data.subarray(headerBytes),
  };
}

/** Converts a request id to the key of a map. */
export function requestKey(requestId: Uint8Array): string {
  return requestId.toHex();
}

/** Creates request ids that are unique among all nodes and restarts. */
export class RequestIds {
  readonly #prefix: DataView = new DataView(new ArrayBuffer(requestIdBytes));
  #count = 0;

  /** `run` must be random: an older disk counts its starts again, and its commands would pass for repeats. */
  constructor(nodeId: number, run: number) {
    // Ids of clients have their first bit set, so the two kinds never collide.
    this.#prefix.setUint32(0, nodeId);
    this.#prefix.setUint32(4, run);
  }

  next(): Uint8Array {
    this.#prefix.setFloat64(8, ++this.#count);
    return new Uint8Array(this.#prefix.buffer.slice(0));
  }
}
