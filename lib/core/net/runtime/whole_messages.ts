/**
 * Saves a copy of each message. The HTTP/2 of this package delivers each message in one buffer, but
 * grpc-js would copy it into another one.
 */
import type { Buffer } from "node:buffer";
import { StreamDecoder } from "@grpc/grpc-js/build/src/stream-decoder.js";
import { prefixBytes } from "../../../base/byte_pool.ts";
import { markPatched } from "./patch_mark.ts";

/** The part of grpc-js that splits a stream into messages. */
interface Decoder {
  /** 0 between two messages. */
  readonly readState: number;
  /** -1 means no limit. */
  readonly maxReadMessageLength: number;
  write(chunk: Buffer): Buffer[];
}

/** Saves the copies from now on. Idempotent. */
export function installWholeMessages(): void {
  const decoder = StreamDecoder.prototype as unknown as Decoder;
  if (!markPatched(decoder, "whole messages")) return;
  const write = decoder.write;
  decoder.write = function (this: Decoder, chunk) {
    return isWhole(this, chunk) ? [chunk] : write.call(this, chunk);
  };
}

function isWhole(
  { readState, maxReadMessageLength }: Decoder,
  chunk: Buffer,
): boolean {
  const length = chunk.length - prefixBytes;
  return readState === 0 && length >= 0 && chunk.readUInt32BE(1) === length &&
    (maxReadMessageLength === -1 || length <= maxReadMessageLength);
}
