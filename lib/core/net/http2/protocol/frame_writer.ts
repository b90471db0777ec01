/** Encodes frames, and collects them until they are written (RFC 9113, section 4). */
import { frameFlags, frameHeadBytes, frameTypes } from "./codes.ts";

/** Buffer for frame headers and small contents. Larger contents are written directly. */
const frameBufferBytes = 16 * 1024;
export const copiedBytesMax = 2 * 1024;

/** A sequence of frames, split into pieces. */
export interface Output {
  readonly pieces: readonly Uint8Array[];
  readonly size: number;
  /** Large contents whose last frame is in this output. Their memory is free once it is written. */
  readonly finished: readonly Uint8Array[];
}

/** Frames of one connection that wait to be written. */
export class FrameWriter {
  readonly #wake: () => void;
  #pieces: Uint8Array[] = [];
  #finished: Uint8Array[] = [];
  #size = 0;
  /** Frame headers and small payloads are written here. */
  #buffer = new Uint8Array(frameBufferBytes);
  /** The earlier part of the buffer is already in a piece. */
  #from = 0;
  #at = 0;
  /** The stream of the last frame, if that is DATA, and the position of its flags. */
  #lastDataId = 0;
  #lastFlagsAt = 0;
  #lastBuffer = this.#buffer;

  /** `wake` is called when there is a frame to write. */
  constructor(wake: () => void) {
    this.#wake = wake;
  }

  /** Number of waiting bytes. */
  get size(): number {
    return this.#size;
  }

  /** Takes all waiting frames. */
  take(): Output {
    this.#closePiece();
    const output = {
      pieces: this.#pieces,
      size: this.#size,
      finished: this.#finished,
    };
    this.#pieces = [];
    this.#finished = [];
    this.#size = 0;
    this.#lastDataId = 0;
    return output;
  }

  /** Adds bytes that are not a frame. */
  bytes(bytes: Uint8Array): void {
    this.#buffer.set(bytes, this.#room(bytes.length));
  }

  /** Adds a frame with its payload. */
  frame(
    type: number,
    flags: number,
    streamId: number,
    payload: Uint8Array,
  ): void {
    const at = this.#head(type, flags, streamId, payload.length);
    this.#buffer.set(payload, at);
  }

  /** Adds a frame whose payload is one number. */
  number(type: number, streamId: number, value: number): void {
    this.#number(this.#head(type, 0, streamId, 4), value);
  }

  /** Adds a header block, in frames of at most `frameBytesMax`. */
  headers(
    streamId: number,
    block: Uint8Array,
    isEnd: boolean,
    frameBytesMax: number,
  ): void {
    let at = 0;
    do {
      const end = Math.min(block.length, at + frameBytesMax);
      const isFirst = at === 0;
      this.frame(
        isFirst ? frameTypes.headers : frameTypes.continuation,
        (end === block.length ? frameFlags.endHeaders : 0) |
          (isFirst && isEnd ? frameFlags.endStream : 0),
        streamId,
        isFirst && end === block.length ? block : block.subarray(at, end),
      );
      at = end;
    } while (at < block.length);
  }

  /** Adds a DATA frame. Large content is not copied, so it must not change until it is written. */
  data(streamId: number, content: Uint8Array): void {
    const isCopied = content.length <= copiedBytesMax;
    const at = this.#head(
      frameTypes.data,
      0,
      streamId,
      content.length,
      isCopied ? content.length : 0,
    );
    this.#lastDataId = streamId;
    this.#lastBuffer = this.#buffer;
    this.#lastFlagsAt = at - frameHeadBytes + 4;
    if (isCopied) {
      this.#buffer.set(content, at);
      return;
    }
    this.#closePiece();
    this.#pieces.push(content);
    this.#size += content.length;
  }

  /** Called when all of `content` is in frames. */
  finish(content: Uint8Array): void {
    if (content.length > copiedBytesMax) this.#finished.push(content);
  }

  /**
   * Ends this side of a stream. The flag is set in the last frame if that still waits. Otherwise,
   * an empty frame is added.
   */
  endStream(streamId: number): void {
    if (this.#lastDataId === streamId) {
      this.#lastBuffer[this.#lastFlagsAt]! |= frameFlags.endStream;
      this.#lastDataId = 0;
    } else this.#head(frameTypes.data, frameFlags.endStream, streamId, 0);
  }

  /** Writes a frame header, and reserves `room` bytes after it. Returns their position. */
  #head(
    type: number,
    flags: number,
    streamId: number,
    length: number,
    room: number = length,
  ): number {
    const at = this.#room(frameHeadBytes + room);
    const buffer = this.#buffer;
    buffer[at] = length >>> 16;
    buffer[at + 1] = length >>> 8;
    buffer[at + 2] = length;
    buffer[at + 3] = type;
    buffer[at + 4] = flags;
    this.#number(at + 5, streamId);
    this.#lastDataId = 0;
    return at + frameHeadBytes;
  }

  #number(at: number, value: number): void {
    const buffer = this.#buffer;
    buffer[at] = value >>> 24;
    buffer[at + 1] = value >>> 16;
    buffer[at + 2] = value >>> 8;
    buffer[at + 3] = value;
  }

  #room(size: number): number {
    if (this.#at + size > this.#buffer.length) {
      this.#closePiece();
      this.#buffer = new Uint8Array(Math.max(frameBufferBytes, size));
      this.#from = this.#at = 0;
    }
    if (this.#size === 0) this.#wake();
    const at = this.#at;
    this.#at += size;
    this.#size += size;
    return at;
  }

  #closePiece(): void {
    if (this.#at === this.#from) return;
    this.#pieces.push(this.#buffer.subarray(this.#from, this.#at));
    this.#from = this.#at;
  }
}
