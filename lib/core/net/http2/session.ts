/**
 * A connection in the form of a node:http2 session for grpc-js, over a socket of node:net or
 * node:tls. Most of this file handles the end of connections.
 */
import { Buffer } from "node:buffer";
import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import process from "node:process";
import { clearTimeout, setTimeout } from "node:timers";
import { systemClock } from "../../../base/clock.ts";
import { handshakeTimeoutMs } from "../limits.ts";
import { PassingMap } from "../../../base/passing_map.ts";
import { codedError } from "./errors.ts";
import { ConnectionError, errorCodes } from "./protocol/codes.ts";
import {
  Connection,
  type ConnectionEvents,
  type ConnectionOptions,
} from "./protocol/connection.ts";
import type { ReceivedHeaders } from "./protocol/header_fields.ts";
import { initialSettings, type Settings } from "./protocol/settings.ts";
import type { StreamState } from "./protocol/stream_state.ts";
import { readSocket } from "./socket_reader.ts";
import { type OnWritten, SocketWriter } from "./socket_writer.ts";
import type { Stream } from "./stream.ts";

/** Time for a peer to read the last frames of a connection that ends. */
const socketEndTimeoutMs = 1_000;
/**
 * Time for a client to read the last answers and the GOAWAY when a server closes the connection.
 */
const answersReadTimeoutMs = 5_000;

/** Options that node:http2 does not have. */
export interface SessionOptions {
  /** Lets the owner of a written message free its memory. */
  readonly onWritten?: OnWritten;
  /** Time until the first settings of the peer, in ms. Then the connection ends. @default 20000 */
  readonly handshakeTimeoutMs?: number;
}

/** Called with the time until the answer, or with an error if there is none. */
export type PingCallback = (
  error: Error | null,
  durationMs: number,
  payload: Buffer,
) => void;

interface Ping {
  readonly callback: PingCallback;
  readonly sentMs: number;
}

/** The common part of both sides of a connection. */
export abstract class Session extends EventEmitter implements ConnectionEvents {
  readonly socket: Socket;
  readonly encrypted: boolean;
  /** True if no new streams are accepted. */
  closed = false;
  /** True if the connection has ended. */
  destroyed = false;
  readonly connection: Connection;
  /** Streams that have not emitted `close`, by their numbers. */
  readonly streams: PassingMap<number, Stream> = new PassingMap();
  readonly #writer: SocketWriter;
  readonly #handshake: NodeJS.Timeout;
  readonly #pings: Ping[] = [];

  constructor(
    socket: Socket,
    connectionOptions: ConnectionOptions,
    {
      onWritten = () => {},
      handshakeTimeoutMs: handshakeMs = handshakeTimeoutMs,
    }: SessionOptions,
  ) {
    super();
    this.socket = socket;
    this.encrypted = (socket as Partial<TLSSocket>).encrypted === true;
    this.connection = new Connection(connectionOptions, this);
    this.#writer = new SocketWriter(socket, this.connection, onWritten);
    this.#handshake = setTimeout(() => {
      this.destroy(
        new Error(`no answer to the handshake within ${handshakeMs} ms`),
      );
    }, handshakeMs);
    this.#handshake.unref();
    socket.setNoDelay(true);
    readSocket(socket, (chunk) => this.#read(chunk));
    socket.on("error", (error: Error) => {
      // After an alert of TLS, the socket stays open, but never finishes a write.
      socket.destroy();
      this.destroy(error);
    });
    socket.on("end", () => this.destroy());
    socket.on("close", () => this.destroy());
    this.connection.begin();
  }

  /** The windows of the connection, as grpc-js reads them. */
  get state(): { localWindowSize: number; remoteWindowSize: number } {
    return {
      localWindowSize: this.connection.window.left,
      remoteWindowSize: this.connection.sender.window,
    };
  }

  ref(): void {
    this.socket.ref();
  }

  unref(): void {
    this.socket.unref();
  }

  /** Does nothing, because the window always has its full size. */
  setLocalWindowSize(_bytes: number): void {}

  /** Sends a ping. */
  ping(callback: PingCallback): boolean {
    if (this.destroyed) return false;
    this.#pings.push({ callback, sentMs: systemClock.monotonicMs() });
    this.connection.ping(new Uint8Array(8));
    return true;
  }

  /** Announces that this side accepts no new streams above `lastId`. */
  goaway(code?: number, lastId?: number, data?: Uint8Array): void {
    if (this.destroyed) {
      throw codedError("ERR_HTTP2_INVALID_SESSION", "The session is destroyed");
    }
    this.connection.goaway(code ?? errorCodes.noError, lastId, data);
  }

  /** Ends the connection when all streams have ended. */
  close(callback?: () => void): void {
    if (callback) this.once("close", callback);
    if (this.closed) return;
    this.closed = this.connection.isClosing = true;
    this.connection.goaway(errorCodes.noError);
    this.#endIfIdle();
  }

  /**
   * Ends the connection and all streams. With an error code, it waits for one turn, so that calls
   * can still send their last answers.
   */
  destroy(reason?: Error | number): void {
    if (typeof reason !== "number") return this.#end(reason, undefined);
    setImmediate(() => this.#end(undefined, reason));
  }

  /** Called when a stream has emitted `close`. */
  forget(stream: Stream): void {
    this.streams.delete(stream.number);
    this.#endIfIdle();
  }

  onOutput(): void {
    this.#writer.schedule();
  }

  abstract onRequest(
    stream: StreamState,
    headers: ReceivedHeaders,
    isEnd: boolean,
  ): void;

  onSettings(settings: Settings): void {
    clearTimeout(this.#handshake);
    this.emit("remoteSettings", settings);
  }

  onSettingsAck(): void {
    this.emit("localSettings", {});
  }

  onPong(payload: Uint8Array): void {
    const ping = this.#pings.shift();
    ping?.callback(
      null,
      systemClock.monotonicMs() - ping.sentMs,
      Buffer.from(payload),
    );
  }

  onGoaway(code: number, lastId: number, data: Buffer): void {
    this.emit("goaway", code, lastId, data);
    if (code === errorCodes.noError) this.close();
    else {
      this.destroy(
        codedError(
          "ERR_HTTP2_SESSION_ERROR",
          `Session closed with error code ${code}`,
        ),
      );
    }
  }

  #read(chunk: Uint8Array): void {
    if (this.destroyed) return;
    try {
      this.connection.receive(chunk, systemClock.monotonicMs());
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.#end(codedError("ERR_HTTP2_ERROR", error.message), error.code);
    }
  }

  #endIfIdle(): void {
    if (!this.closed || this.destroyed || this.streams.size > 0) return;
    // The last frames of the last stream are sent first.
    setImmediate(() => {
      if (this.streams.size === 0) this.#endOnceRead();
    });
  }

  /**
   * Ends the connection when the client has read everything. If the socket closed earlier, it would
   * be reset when the client sends more. The client could then lose the end of an answer, or the
   * GOAWAY that makes it repeat its calls elsewhere.
   */
  #endOnceRead(): void {
    const end = (): void => this.#end(undefined, undefined);
    const { isServer, settings } = this.connection;
    if (!isServer || settings === initialSettings || !this.ping(end)) {
      return end();
    }
    const timer = setTimeout(end, answersReadTimeoutMs);
    timer.unref();
    this.once("close", () => clearTimeout(timer));
  }

  #end(error: Error | undefined, code: number | undefined): void {
    if (this.destroyed) return;
    this.destroyed = this.closed = this.connection.isClosing = true;
    clearTimeout(this.#handshake);
    const ends = this.streams.values().map((stream) => {
      // If the connection ends with an error code, every call gets the code too.
      if (code !== undefined && stream.state.id > 0) {
        this.connection.resetId(stream.state.id, code);
      }
      return stream.connectionLost(code ?? errorCodes.cancel);
    });
    if (!this.socket.destroyed) {
      this.connection.goaway(
        code ?? (error ? errorCodes.internalError : errorCodes.noError),
      );
      this.#writer.flush();
    }
    for (const { callback } of this.#pings) {
      callback(
        codedError("ERR_HTTP2_PING_CANCEL", "HTTP2 ping cancelled"),
        0,
        Buffer.alloc(0),
      );
    }
    this.#pings.length = 0;
    this.#endSocket(() => {
      if (error && this.listenerCount("error") > 0) this.emit("error", error);
      // grpc-js distinguishes a lost connection from a cancelled call by the order of these events.
      this.emit("close");
      for (const end of ends) process.nextTick(end);
    });
  }

  /** Closes the socket when everything is written, or when the peer has not read it in time. */
  #endSocket(closed: () => void): void {
    const { socket } = this;
    if (socket.destroyed) return void process.nextTick(closed);
    const timer = setTimeout(() => socket.destroy(), socketEndTimeoutMs);
    socket.once("close", () => {
      clearTimeout(timer);
      closed();
    });
    socket.destroySoon();
  }
}
