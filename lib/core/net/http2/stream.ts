/**
 * A stream in the form of a node:http2 stream for grpc-js. grpc-js relies on the order of events:
 * `response`, `data`, `trailers`, `end`, `close`. Each message is one `data` event. `end` follows
 * one tick after the last message is read, even if the stream is paused.
 */
import type { Buffer } from "node:buffer";
import { EventEmitter } from "node:events";
import process from "node:process";
import { returnBytes } from "../../../base/byte_pool.ts";
import { codedError, streamError } from "./errors.ts";
import { errorCodes, frameFlags, type StreamError } from "./protocol/codes.ts";
import type { ReceivedHeaders } from "./protocol/header_fields.ts";
import type {
  Outgoing,
  StreamEvents,
  StreamState,
} from "./protocol/stream_state.ts";
import type { Session } from "./session.ts";

/** Called when a message is sent, or with the reason why it is not. */
export type WriteCallback = (error?: Error) => void;

/** Number of streams so far. */
let count = 0;

/** The common part of both sides of a stream. */
export abstract class Stream extends EventEmitter implements StreamEvents {
  /** Identifies the stream in its session, because a waiting stream has no id yet. */
  readonly number: number = ++count;
  readonly session: Session;
  readonly state: StreamState;
  /** Both are true when the stream has ended. `close` follows. */
  destroyed = false;
  closed = false;
  writableEnded = false;
  rstCode: number = errorCodes.noError;
  #isFlowing = false;
  #isDraining = false;
  /** Messages that are not read yet. */
  #unread: Buffer[] = [];
  #hasEnd = false;
  #isEndNext = false;
  #isReadEnded = false;
  #trailers: ReceivedHeaders | undefined;
  /** True if the peer reads nothing more. Later messages are dropped without an error. */
  #isStopped = false;

  constructor(session: Session, state: StreamState) {
    super();
    this.session = session;
    this.state = state;
    state.events = this;
    session.streams.set(this.number, this);
  }

  get isPaused(): boolean {
    return !this.#isFlowing;
  }

  pause(): this {
    this.#isFlowing = false;
    return this;
  }

  resume(): this {
    this.#isFlowing = true;
    if (this.#unread.length > 0 && !this.#isDraining) {
      this.#isDraining = true;
      process.nextTick(this.#drain);
    }
    return this;
  }

  /** Sends a message. */
  write(message: Uint8Array, callback?: WriteCallback): boolean {
    const done: Outgoing["done"] = callback
      ? (error) => process.nextTick(callback, error)
      : doNothing;
    if (this.#isStopped && !this.destroyed) done();
    else if (this.destroyed) {
      done(codedError("ERR_STREAM_DESTROYED", "The stream is over"));
    } else if (this.writableEnded) {
      done(
        codedError(
          "ERR_STREAM_WRITE_AFTER_END",
          "Cannot write after the end of the stream",
        ),
      );
    } else this.session.connection.sender.write(this.state, message, done);
    return this.state.outgoing.length === 0;
  }

  /** Ends this side of the stream. */
  end(): this {
    if (this.writableEnded || this.destroyed) return this;
    this.writableEnded = true;
    if (!this.#isStopped) this.session.connection.sender.end(this.state);
    return this;
  }

  /** Resets the stream, or closes it if it has ended. */
  close(code: number = errorCodes.noError): void {
    if (this.destroyed) return;
    const { connection } = this.session;
    if (this.state.isClosed) this.#finish(code, undefined);
    else connection.reset(this.state, code);
  }

  destroy(error?: Error): this {
    this.close(error ? errorCodes.internalError : errorCodes.cancel);
    return this;
  }

  onResponse(headers: ReceivedHeaders, isEnd: boolean): void {
    this.emit(
      "response",
      headers,
      frameFlags.endHeaders | (isEnd ? frameFlags.endStream : 0),
    );
  }

  onData(bytes: Buffer): void {
    if (this.destroyed) return;
    if (this.#isFlowing && this.#unread.length === 0) this.emit("data", bytes);
    else {
      this.#unread.push(bytes);
      this.session.connection.addUnread(this.state, bytes.length);
    }
  }

  onEnd(trailers: ReceivedHeaders | undefined): void {
    this.#hasEnd = true;
    this.#trailers = trailers;
    this.#endReading();
    this.checkEnd();
  }

  abstract onDrained(): void;

  onStopSending(): void {
    this.#isStopped = true;
    for (const { done } of this.state.outgoing) done();
    this.state.outgoing = [];
    this.checkEnd();
  }

  onReset(code: number, fault: StreamError | undefined): void {
    const isFault = code !== errorCodes.noError && code !== errorCodes.cancel;
    this.#finish(
      code,
      isFault ? streamError(code, fault?.message) : undefined,
    );
  }

  /**
   * Called when the connection has ended. Returns a function that emits the last events. A complete
   * response can still be read.
   */
  connectionLost(code: number): () => void {
    // `close` is emitted later, with the code of the stream.
    if (this.destroyed) return doNothing;
    if (!this.session.connection.isServer && this.#hasEnd) {
      if (!this.#isStopped) {
        this.state.isLocalEnded = true;
        this.onStopSending();
      }
      return doNothing;
    }
    return this.#endNow(code, undefined);
  }

  /** True if the user has finished with the stream. Unsent content is then dropped. */
  protected abstract isDone(isReadEnded: boolean): boolean;

  /** Closes the stream if it is finished. */
  protected checkEnd(): void {
    if (!this.destroyed && this.isDone(this.#isReadEnded)) this.close();
  }

  readonly #drain = (): void => {
    this.#isDraining = false;
    const { connection } = this.session;
    while (this.#isFlowing && this.#unread.length > 0) {
      const bytes = this.#unread.shift()!;
      connection.release(this.state, bytes.length);
      this.emit("data", bytes);
    }
    this.#endReading();
  };

  #endReading(): void {
    if (!this.#hasEnd || this.#unread.length > 0 || this.#isEndNext) return;
    this.#isEndNext = true;
    process.nextTick(() => {
      if (this.destroyed) return;
      if (this.#trailers) {
        this.emit(
          "trailers",
          this.#trailers,
          frameFlags.endHeaders | frameFlags.endStream,
        );
      }
      this.emit("end");
      this.#isReadEnded = true;
      this.checkEnd();
    });
  }

  #finish(code: number, error: Error | undefined): void {
    if (!this.destroyed) process.nextTick(this.#endNow(code, error));
  }

  /** Ends the stream. Returns a function that emits the last events. */
  #endNow(code: number, error: Error | undefined): () => void {
    this.destroyed = this.closed = this.state.isClosed = true;
    this.rstCode = code;
    const { connection } = this.session;
    for (const bytes of this.#unread) {
      connection.release(this.state, bytes.length);
      returnBytes(bytes);
    }
    this.#unread = [];
    const { outgoing } = this.state;
    this.state.outgoing = [];
    return () => {
      this.state.assembler?.drop();
      if (outgoing.length > 0) {
        const reason = error ??
          codedError("ERR_STREAM_DESTROYED", "The stream is over");
        for (const { done } of outgoing) done(reason);
      }
      if (error && this.listenerCount("error") > 0) this.emit("error", error);
      this.emit("close");
      this.session.forget(this);
    };
  }
}

function doNothing(): void {}
