/** Splits received bytes into frames (RFC 9113, section 4). */
import { ArrivingBytes } from "./arriving_bytes.ts";
import {
  ConnectionError,
  errorCodes,
  frameFlags,
  frameHeadBytes,
  frameTypes,
  preface,
} from "./codes.ts";

/** Processes frames. */
export interface FrameSink {
  /** A frame starts. Throws if it is not permitted here, or too long. */
  onHead(type: number, flags: number, streamId: number, length: number): void;
  /** A complete frame of any type but DATA. The payload is valid until this returns. */
  onFrame(
    type: number,
    flags: number,
    streamId: number,
    payload: Uint8Array,
  ): void;
  /** A part of the current DATA frame: the range from `from` to `to` of `chunk`. */
  onData(chunk: Uint8Array, from: number, to: number): void;
  /** The current DATA frame is complete. */
  onDataEnd(): void;
}

/** Reads the frames of one connection. */
export class FrameReader {
  readonly #sink: FrameSink;
  #prefaceLeft: number;
  readonly #head = new Uint8Array(frameHeadBytes);
  #headBytes = 0;
  #type = 0;
  #flags = 0;
  #streamId = 0;
  /** The payload of an incomplete frame. */
  #payload: ArrivingBytes | undefined;
  #isInData = false;
  /** True if the next byte is the length of the padding. */
  #isPaddingNext = false;
  #contentLeft = 0;
  #paddingLeft = 0;

  /** `hasPreface` is true if the peer is a client, which first sends the preface. */
  constructor(sink: FrameSink, hasPreface: boolean) {
    this.#sink = sink;
    this.#prefaceLeft = hasPreface ? preface.length : 0;
  }

  /** Reads the next bytes of the connection. Throws ConnectionError if they are invalid. */
  read(chunk: Uint8Array): void {
    const size = chunk.length;
    let at = this.#prefaceLeft > 0 ? this.#readPreface(chunk) : 0;
    while (at < size) {
      if (this.#isInData) at = this.#readData(chunk, at);
      else if (this.#payload) at = this.#readPayload(this.#payload, chunk, at);
      else if (this.#headBytes > 0 || size - at < frameHeadBytes) {
        this.#head[this.#headBytes++] = chunk[at++]!;
        if (this.#headBytes < frameHeadBytes) continue;
        this.#headBytes = 0;
        at = this.#begin(this.#head, 0, chunk, at);
      } else at = this.#begin(chunk, at, chunk, at + frameHeadBytes);
    }
  }

  #readPreface(chunk: Uint8Array): number {
    let at = 0;
    while (at < chunk.length && this.#prefaceLeft > 0) {
      if (chunk[at++] !== preface[preface.length - this.#prefaceLeft--]) {
        throw new ConnectionError(
          errorCodes.protocolError,
          "The connection does not start with the HTTP/2 preface",
        );
      }
    }
    return at;
  }

  /**
   * Starts a frame. Its header is in `head` from `from` on, and its payload in `chunk` from `at`
   * on.
   */
  #begin(
    head: Uint8Array,
    from: number,
    chunk: Uint8Array,
    at: number,
  ): number {
    const length = head[from]! << 16 | head[from + 1]! << 8 | head[from + 2]!;
    const type = head[from + 3]!;
    const flags = head[from + 4]!;
    // The first bit is reserved.
    const streamId = (head[from + 5]! & 0x7f) << 24 | head[from + 6]! << 16 |
      head[from + 7]! << 8 | head[from + 8]!;
    this.#sink.onHead(type, flags, streamId, length);
    if (type === frameTypes.data) {
      this.#isPaddingNext = (flags & frameFlags.padded) !== 0;
      this.#contentLeft = length;
      this.#paddingLeft = 0;
      if (this.#isPaddingNext && length === 0) throw paddingError();
      this.#isInData = length > 0;
      if (length === 0) this.#sink.onDataEnd();
      return at;
    }
    const end = at + length;
    if (end <= chunk.length) {
      this.#sink.onFrame(type, flags, streamId, chunk.subarray(at, end));
      return end;
    }
    this.#type = type;
    this.#flags = flags;
    this.#streamId = streamId;
    this.#payload = new ArrivingBytes(length, chunk.length - at);
    return at;
  }

  #readPayload(payload: ArrivingBytes, chunk: Uint8Array, at: number): number {
    const end = payload.take(chunk, at, chunk.length);
    if (payload.isComplete) {
      this.#payload = undefined;
      this.#sink.onFrame(
        this.#type,
        this.#flags,
        this.#streamId,
        payload.bytes,
      );
    }
    return end;
  }

  #readData(chunk: Uint8Array, at: number): number {
    if (this.#isPaddingNext) {
      this.#isPaddingNext = false;
      this.#paddingLeft = chunk[at++]!;
      this.#contentLeft -= 1 + this.#paddingLeft;
      if (this.#contentLeft < 0) throw paddingError();
    }
    const end = Math.min(chunk.length, at + this.#contentLeft);
    if (end > at) {
      this.#contentLeft -= end - at;
      this.#sink.onData(chunk, at, end);
    }
    const padded = Math.min(chunk.length, end + this.#paddingLeft);
    this.#paddingLeft -= padded - end;
    if (this.#contentLeft === 0 && this.#paddingLeft === 0) {
      this.#isInData = false;
      this.#sink.onDataEnd();
    }
    return padded;
  }
}

function paddingError(): ConnectionError {
  return new ConnectionError(
    errorCodes.protocolError,
    "The padding of a frame is longer than the frame",
  );
}
