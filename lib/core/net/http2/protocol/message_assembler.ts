/**
 * Joins the messages of a gRPC call from their frames, so that the reader gets one buffer per
 * message.
 */
import { Buffer } from "node:buffer";
import { prefixBytes } from "../../../../base/byte_pool.ts";
import { ArrivingBytes } from "./arriving_bytes.ts";

/** A larger message goes to its reader in pieces, because the reader knows its limit. */
export const assembledMessageBytesMax = 4 * 1024 * 1024;

/** All streams share this buffer, because its content is used at once. */
const prefix = new Uint8Array(prefixBytes);

/** Receives the messages. */
export interface MessageSink {
  onData(bytes: Buffer): void;
}

/** Reads the content of one direction of a call. */
export class MessageAssembler {
  #prefixBytes = 0;
  #flag = 0;
  #length = 0;
  #message: ArrivingBytes | undefined;
  /** Missing bytes of a large message. */
  #passed = 0;

  /** The memory that an incomplete message takes. */
  get heldBytes(): number {
    if (this.#passed > 0) return this.#length - this.#passed;
    return this.#message?.room ?? 0;
  }

  drop(): void {
    this.#message?.drop();
    this.#message = undefined;
  }

  /**
   * Processes the range from `from` to `to` of `chunk`. Each complete message is passed on with its
   * prefix. Large messages are passed on in pieces, because the reader knows its limit.
   */
  take(chunk: Uint8Array, from: number, to: number, sink: MessageSink): void {
    let at = from;
    while (at < to) {
      if (this.#passed > 0) {
        const end = Math.min(to, at + this.#passed);
        this.#passed -= end - at;
        sink.onData(copyOf(chunk, at, end));
        at = end;
        continue;
      }
      if (!this.#message) {
        at = this.#takePrefix(chunk, at, to);
        if (this.#prefixBytes < prefixBytes) return;
        this.#begin(to - at, sink);
      }
      const message = this.#message;
      if (!message) continue;
      at = message.take(chunk, at, to);
      if (message.isComplete) {
        this.#message = undefined;
        sink.onData(message.bytes);
      }
    }
  }

  #takePrefix(chunk: Uint8Array, from: number, to: number): number {
    let at = from;
    for (; this.#prefixBytes < prefixBytes && at < to; this.#prefixBytes++) {
      const byte = chunk[at++]!;
      if (this.#prefixBytes === 0) this.#flag = byte;
      // After four bytes, nothing is left of the previous length.
      else this.#length = (this.#length << 8 | byte) >>> 0;
    }
    return at;
  }

  #begin(available: number, sink: MessageSink): void {
    const length = this.#length;
    this.#prefixBytes = 0;
    prefix[0] = this.#flag;
    for (let i = 1; i < prefixBytes; i++) prefix[i] = length >>> 32 - 8 * i;
    if (length > assembledMessageBytesMax) {
      this.#passed = length;
      sink.onData(copyOf(prefix, 0, prefixBytes));
      return;
    }
    this.#message = new ArrivingBytes(
      prefixBytes + length,
      prefixBytes + Math.min(length, available),
    );
    this.#message.take(prefix, 0, prefixBytes);
  }
}

/** Copies a range into a new buffer. */
export function copyOf(chunk: Uint8Array, from: number, to: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(to - from);
  copy.set(chunk.subarray(from, to));
  return copy;
}
