/**
 * Cuts the bytes from a NATS server into frames of whole operations. The library's parser copies a
 * message that spans two frames into a buffer that it doubles. That garbage causes several full
 * collections a second.
 */
import { returnBytes, takeBytes } from "../../base/byte_pool.ts";
import { pooledBytesMin } from "../../base/limits.ts";

const newline = 0x0a;
/** Each line and each body ends with CR and LF. */
const endBytes = 2;
/** No server sends a gigabyte. The library gets such a line as it is. */
const sizeDigitsMax = 9;
const none: Uint8Array = new Uint8Array(0);

export class Frames {
  readonly #emit: (frame: Uint8Array) => void;
  /** The start of a line whose end has not arrived. */
  #line = none;
  /** The frame of one message. Its first `#filled` bytes have arrived. */
  #message: Uint8Array | undefined;
  #filled = 0;

  constructor(emit: (frame: Uint8Array) => void) {
    this.#emit = emit;
  }

  /** Copies `chunk`. Small messages share a frame, and a large one has its own. */
  add(chunk: Uint8Array): void {
    const bytes = this.#afterLine(chunk.subarray(this.#fill(chunk)));
    let from = 0, at = 0;
    for (let lineEnd; (lineEnd = bytes.indexOf(newline, at) + 1) > 0;) {
      const end = lineEnd + bodyBytes(bytes, at, lineEnd);
      if (end - at < pooledBytesMin && end <= bytes.length) {
        at = end;
        continue;
      }
      if (from < at) this.#emit(bytes.slice(from, at));
      this.#message = takeBytes(end - at);
      this.#filled = 0;
      from = at += this.#fill(bytes.subarray(at));
    }
    if (from < at) this.#emit(bytes.slice(from, at));
    this.#line = at < bytes.length ? bytes.slice(at) : none;
  }

  /** Returns the number of bytes that belong to the open message. */
  #fill(bytes: Uint8Array): number {
    const message = this.#message;
    if (!message) return 0;
    const part = bytes.subarray(0, message.length - this.#filled);
    message.set(part, this.#filled);
    this.#filled += part.length;
    if (this.#filled === message.length) {
      this.#message = undefined;
      this.#emit(message);
    }
    return part.length;
  }

  #afterLine(bytes: Uint8Array): Uint8Array {
    const line = this.#line;
    if (line.length === 0) return bytes;
    const joined = new Uint8Array(line.length + bytes.length);
    joined.set(line);
    joined.set(bytes, line.length);
    return joined;
  }
}

/** Reuses the memory of a large message, given its data. Nothing of that message may be read again. */
export function releaseMessage(data: Uint8Array): void {
  const end = data.byteOffset + data.length + endBytes;
  returnBytes(new Uint8Array(data.buffer).subarray(0, end));
}

/** The bytes that follow a line. Only MSG and HMSG have a body, and their lines end with its size. */
function bodyBytes(bytes: Uint8Array, start: number, end: number): number {
  if (bytes[start] !== 0x4d && bytes[start] !== 0x48) return 0;
  let size = 0, digits = 0;
  for (let at = end - endBytes - 1, unit = 1;; at--, unit *= 10, digits++) {
    const digit = bytes[at]! - 0x30;
    if (!(digit >= 0 && digit <= 9)) break;
    size += unit * digit;
  }
  return digits > 0 && digits <= sizeDigitsMax ? size + endBytes : 0;
}
