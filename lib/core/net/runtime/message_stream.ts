/**
 * Reads and writes messages over the streams of grpc-js, one message at a time. If a reader is
 * slow, the peer must wait. If the peer is slow, the writer waits. The limits are in bytes, because
 * grpc-js itself counts sixteen messages of any size.
 */
import { Buffer } from "node:buffer";

/** Bytes of a stream that wait in the socket. Above this, the writer waits. */
const streamUnsentBytesMax = 256 * 1024;
/** Bytes and messages of a stream that are read ahead. One message is always read. */
const streamUnreadBytesMax = 256 * 1024;
const streamUnreadMessagesMax = 16;

/** The common properties of grpc-js streams, on both sides of a call. */
export interface MessageStream {
  readonly _readableState?: { highWaterMark: number };
  /** True if the caller of a served call has left. */
  readonly cancelled?: boolean;
  read(): Uint8Array | null;
  write(message: Uint8Array, sent: () => void): boolean;
  end(): void;
  on(event: string, listener: (...args: unknown[]) => void): unknown;
  off(event: string, listener: (...args: unknown[]) => void): unknown;
}

/** Creates the error of a stream that ended early. Every later read throws it. */
export type StreamFailure = (reason: unknown) => Error;

/**
 * Reads the messages of `stream` in order, decoded by `read`. If the stream fails, earlier messages
 * are returned first. Stopping early does not end the other direction.
 */
export function readMessages<T>(
  stream: MessageStream,
  failureEvents: readonly string[],
  failure: StreamFailure,
  read: (message: Uint8Array) => T,
): MessageReader<T> {
  return new MessageReader(stream, failureEvents, failure, read);
}

const over = { done: true, value: undefined } as const;

/** Reads messages by iteration or by polling. Only one reader may use it, in one way. */
export class MessageReader<T> implements AsyncIterableIterator<T, void, void> {
  readonly #stream: MessageStream;
  readonly #failureEvents: readonly string[];
  readonly #failure: StreamFailure;
  readonly #read: (message: Uint8Array) => T;
  #state: "new" | "reading" | "over" = "new";
  #ended = false;
  #failed: { readonly reason: unknown } | undefined;
  #wake = (): void => {};
  readonly #onReadable = (): void => this.#wake();
  readonly #onEnd = (): void => {
    this.#ended = true;
    this.#wake();
  };
  readonly #onFailure = (reason: unknown): void => {
    this.#failed ??= { reason };
    this.#wake();
  };

  constructor(
    stream: MessageStream,
    failureEvents: readonly string[],
    failure: StreamFailure,
    read: (message: Uint8Array) => T,
  ) {
    this.#stream = stream;
    this.#failureEvents = failureEvents;
    this.#failure = failure;
    this.#read = read;
  }

  /**
   * Returns the next message or the end. Undefined if there is none yet. Throws if the stream has
   * failed.
   */
  poll(): IteratorResult<T, void> | undefined {
    if (this.#state === "over") return over;
    if (this.#state === "new") this.#attach();
    const message = this.#stream.read();
    if (message !== null) {
      readAhead(this.#stream, message.length);
      return { done: false, value: this.#read(message) };
    }
    if (!this.#failed && !this.#ended) return undefined;
    this.cancel();
    if (this.#failed) throw this.#failure(this.#failed.reason);
    return over;
  }

  /** Sets the function to call when `poll` may return something. It replaces the earlier one. */
  onReady(wake: () => void): void {
    this.#wake = wake;
  }

  async next(): Promise<IteratorResult<T, void>> {
    for (;;) {
      const found = this.poll();
      if (found) return found;
      await new Promise<void>((resolve) => this.onReady(resolve));
    }
  }

  return(): Promise<IteratorResult<T, void>> {
    this.cancel();
    return Promise.resolve(over);
  }

  /** Stops reading. */
  cancel(): void {
    if (this.#state === "reading") {
      this.#stream.off("readable", this.#onReadable);
      this.#stream.off("end", this.#onEnd);
      for (const event of this.#failureEvents) {
        this.#stream.off(event, this.#onFailure);
      }
    }
    this.#state = "over";
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #attach(): void {
    this.#state = "reading";
    const stream = this.#stream;
    // The stream may have been cancelled before this reader listened.
    if (stream.cancelled) this.#failed = { reason: "cancelled" };
    stream.on("readable", this.#onReadable);
    stream.on("end", this.#onEnd);
    for (const event of this.#failureEvents) stream.on(event, this.#onFailure);
    readAhead(stream, streamUnreadBytesMax);
  }
}

/**
 * Limits the messages that `stream` buffers ahead of the reader. The number is estimated from the
 * size of the last message, so that their bytes stay below a limit. Node's streams have no setter
 * for this, so an internal field is set. Without the field, the limit is sixteen messages.
 */
function readAhead(stream: MessageStream, messageBytes: number): void {
  const state = stream._readableState;
  if (!state) return;
  const fitting = Math.floor(streamUnreadBytesMax / Math.max(1, messageBytes));
  state.highWaterMark = Math.min(Math.max(1, fitting), streamUnreadMessagesMax);
}

/** Writes messages to one stream, and waits if the peer is slow. */
export class MessageWriter {
  readonly #stream: MessageStream;
  #unsentBytes = 0;
  #over = false;
  #wake: (() => void) | undefined;

  /** `overEvents` are the events after which nothing can be sent. */
  constructor(stream: MessageStream, overEvents: readonly string[]) {
    this.#stream = stream;
    for (const event of overEvents) {
      stream.on(event, () => {
        this.#over = true;
        this.#wake?.();
      });
    }
  }

  /**
   * Writes a message. The result is true when the next one can be written, and false if the stream
   * is over.
   */
  write(message: Uint8Array): boolean | Promise<boolean> {
    if (this.#over) return false;
    const size = message.length;
    this.#unsentBytes += size;
    this.#stream.write(message, () => {
      this.#unsentBytes -= size;
      if (this.#unsentBytes <= streamUnsentBytesMax) this.#wake?.();
    });
    return this.#unsentBytes > streamUnsentBytesMax
      ? this.#sent()
      : !this.#over;
  }

  /** Resolves when the peer has read enough, or the stream is over. */
  async #sent(): Promise<boolean> {
    while (this.#unsentBytes > streamUnsentBytesMax && !this.#over) {
      await new Promise<void>((resolve) => this.#wake = resolve);
      this.#wake = undefined;
    }
    return !this.#over;
  }

  /** Ends this direction of the stream. */
  end(): void {
    if (!this.#over) this.#stream.end();
  }
}

/**
 * Converts a Buffer to a plain Uint8Array without a copy, so that other files do not depend on
 * Node.
 */
export function bytesOf(buffer: Uint8Array): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}

/** Converts bytes to a Buffer without a copy, for grpc-js. */
export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(
    bytes.buffer as ArrayBuffer,
    bytes.byteOffset,
    bytes.byteLength,
  );
}
