/** The server side of connections. It replaces the servers of node:http2 for grpc-js. */
import type { Buffer } from "node:buffer";
import net from "node:net";
import type { Server, Socket } from "node:net";
import tls from "node:tls";
import { clearTimeout, setTimeout } from "node:timers";
import {
  concurrentStreamsMax,
  handshakeTimeoutMs,
  tlsConnectionWeight,
} from "../limits.ts";
import { tlsSocketOf } from "../tls/tls_socket.ts";
import { codedError } from "./errors.ts";
import { HeldBytes, type HoldingCall } from "./held_bytes.ts";
import {
  type CrowdConnection,
  type CrowdOptions,
  PortCrowd,
} from "./port_crowd.ts";
import { errorCodes, frameFlags } from "./protocol/codes.ts";
import type { ReceivedHeaders, SentHeaders } from "./protocol/header_fields.ts";
import type { StreamState } from "./protocol/stream_state.ts";
import { Session, type SessionOptions } from "./session.ts";
import { Stream } from "./stream.ts";

/**
 * Time without progress after which a complete answer is dropped because the client does not read
 * it.
 */
const answerStalledMs = 5 * 60_000;

/** With this timeout, node:tls starts no timer. 0 would select its default. */
const noHandshakeTimer = -1;

/** What all clients of a server can make it hold. */
export interface PortBounds {
  /** Received bytes of all calls that are not read. Above this, calls are ended. @default Infinity */
  readonly heldBytesMax?: number | undefined;
  /** Without it, connections and calls have no bound. */
  readonly crowd?: CrowdOptions | undefined;
}

/** The options that grpc-js passes. With TLS, they also contain those of node:tls. */
export interface ServerOptions extends SessionOptions, PortBounds {
  readonly settings?: { readonly maxConcurrentStreams?: number };
  /** Time without progress after which a complete answer is dropped, in ms. @default 300000 */
  readonly answerStalledMs?: number;
}

/** The open sessions of this thread that `dismissClientsAt` has not reached. */
const sessions = new Set<ServerSession>();

/**
 * Asks the clients of a port to make their next calls on a new connection. With the highest stream id,
 * GOAWAY refuses no call that is on its way (RFC 9113, section 6.8).
 */
export function dismissClientsAt(port: number): void {
  for (const session of sessions) {
    if (session.socket.localPort !== port) continue;
    sessions.delete(session);
    if (session.closed || session.destroyed) continue;
    session.goaway(errorCodes.noError, 2 ** 31 - 1);
  }
}

/** Creates a server without TLS. */
export function createServer(options: ServerOptions): Server {
  const crowd = options.crowd && new PortCrowd(options.crowd);
  return served(net.createServer(), "connection", options, crowd);
}

/** Creates a server with TLS. */
export function createSecureServer(
  options: ServerOptions & tls.TlsOptions,
): Server {
  const timeoutMs = options.handshakeTimeoutMs ?? handshakeTimeoutMs;
  const server = tls.createServer({
    ...options,
    ALPNProtocols: ["h2"],
    // The timer of Deno 2.9.10 keeps the memory of a closed handshake until it fires.
    handshakeTimeout: options.crowd ? noHandshakeTimer : timeoutMs,
  });
  // Deno's node:tls does not close the connection after a failed handshake.
  server.on("tlsClientError", (_error, socket) => socket.destroy());
  const crowd = options.crowd && new PortCrowd({
    ...options.crowd,
    connectionsMax: Math.ceil(
      options.crowd.connectionsMax / tlsConnectionWeight,
    ),
  });
  if (crowd) boundHandshakes(server, crowd, timeoutMs);
  return served(server, "secureConnection", options, crowd);
}

/** Counts each handshake from its accept, and ends it after `timeoutMs`. */
function boundHandshakes(
  server: tls.Server,
  crowd: PortCrowd,
  timeoutMs: number,
): void {
  server.on("connection", (plain: Socket) => {
    const socket = tlsSocketOf(plain);
    if (socket === undefined) return;
    const timer = setTimeout(() => {
      socket.destroy(
        codedError("ERR_TLS_HANDSHAKE_TIMEOUT", "TLS handshake timeout"),
      );
    }, timeoutMs);
    const end = (): void => {
      clearTimeout(timer);
      crowd.handshakeEnded(plain);
    };
    socket.once("secure", end).once("close", end);
    crowd.handshakeBegins(plain);
  });
}

function served(
  server: Server,
  event: string,
  options: ServerOptions,
  crowd: PortCrowd | undefined,
): Server {
  const { heldBytesMax = Infinity } = options;
  const held = heldBytesMax < Infinity
    ? new HeldBytes(heldBytesMax)
    : undefined;
  server.on(event, (socket: Socket) => {
    const session = new ServerSession(server, socket, options, held, crowd);
    server.emit("session", session);
  });
  // grpc-js disables the timeout. Keepalive ends dead sessions instead.
  return Object.assign(server, { setTimeout: () => server });
}

/** A session with a client. */
class ServerSession extends Session implements CrowdConnection {
  readonly answerStalledMs: number;
  readonly #server: Server;
  readonly held: HeldBytes | undefined;
  readonly #crowd: PortCrowd | undefined;

  constructor(
    server: Server,
    socket: Socket,
    options: ServerOptions,
    held: HeldBytes | undefined,
    crowd: PortCrowd | undefined,
  ) {
    const maxConcurrentStreams = options.settings?.maxConcurrentStreams ??
      concurrentStreamsMax;
    super(socket, { isServer: true, maxConcurrentStreams }, options);
    this.answerStalledMs = options.answerStalledMs ?? answerStalledMs;
    this.#server = server;
    this.held = held;
    this.#crowd = crowd;
    sessions.add(this);
    crowd?.connected(this);
    this.once("close", () => {
      sessions.delete(this);
      crowd?.disconnected(this);
    });
  }

  get calls(): number {
    return this.streams.size;
  }

  override onRequest(
    state: StreamState,
    headers: ReceivedHeaders,
    isEnd: boolean,
  ): void {
    const stream = new ServerStream(this, state);
    if (!this.#admits(stream, `${headers[":path"]}`)) return;
    this.#server.emit(
      "stream",
      stream,
      headers,
      frameFlags.endHeaders | (isEnd ? frameFlags.endStream : 0),
    );
  }

  /** Answers a call that it refuses. A surplus connection then closes, so that its client can try another server. */
  #admits(stream: ServerStream, path: string): boolean {
    const crowd = this.#crowd;
    if (crowd === undefined) return true;
    const refusal = crowd.callBegins(this, path);
    if (refusal === undefined) {
      stream.once("close", () => crowd.callEnded());
      return true;
    }
    stream.shed(`${refusal}: call again later`);
    if (!crowd.isAdmitted(this)) this.close();
    return false;
  }
}

const noRoom = "Too many messages wait: send this one again later";

const unsupportedMediaType = 415;

/** A call that a server answers. */
class ServerStream extends Stream implements HoldingCall {
  readonly #held: HeldBytes | undefined;
  /** The size of the latest message. */
  #lastBytes = 0;
  readonly #stalledMs: number;
  #hasHeaders = false;
  #waitsForTrailers = false;
  #stalled: NodeJS.Timeout | undefined;

  constructor(session: ServerSession, state: StreamState) {
    super(session, state);
    this.#stalledMs = session.answerStalledMs;
    this.#held = session.held;
    if (this.#held) this.once("close", () => this.#held!.forget(this));
  }

  override onData(bytes: Buffer): void {
    this.#lastBytes = bytes.length;
    super.onData(bytes);
  }

  /** The reader of a paused call still has a message that it has not used. */
  onContent(): void {
    if (!this.#held || this.destroyed) return;
    const { unread, assembler } = this.state;
    const waiting = this.isPaused ? this.#lastBytes + unread : 0;
    this.#held.note(this, waiting + (assembler?.heldBytes ?? 0));
  }

  /** Sets the size of the latest message, if its reader has joined or decompressed it. */
  countMessage(bytes: number): void {
    this.#lastBytes = bytes;
    this.onContent();
  }

  override resume(): this {
    super.resume();
    this.onContent();
    return this;
  }

  /** Ends the call with UNAVAILABLE, after which every client tries again. A status cannot interrupt an answer. */
  shed(reason = noRoom): void {
    if (this.destroyed) return;
    if (this.writableEnded || this.state.outgoing.length > 0) {
      return this.close(errorCodes.enhanceYourCalm);
    }
    const status = { "grpc-status": "14", "grpc-message": reason };
    if (this.#hasHeaders) return this.sendTrailers(status);
    const headers = { ":status": 200, "content-type": "application/grpc" };
    this.respond({ ...headers, ...status }, { endStream: true });
  }

  /**
   * Called when a handler starts. Until `handlerEnded`, the call counts as open, even if the client
   * cancels it.
   */
  handlerStarted(): void {
    if (!this.destroyed) this.state.hasHandler = true;
  }

  handlerEnded(): void {
    this.session.connection.handlerEnded(this.state);
  }

  /** Sends the headers of the response. `endStream` means that nothing follows them. */
  respond(
    headers: SentHeaders,
    options: {
      readonly endStream?: boolean;
      readonly waitForTrailers?: boolean;
    } = {},
  ): void {
    if (this.destroyed) {
      throw codedError("ERR_HTTP2_INVALID_STREAM", "The stream is over");
    }
    if (this.#hasHeaders) {
      throw codedError(
        "ERR_HTTP2_HEADERS_SENT",
        "The headers are already sent",
      );
    }
    this.#hasHeaders = true;
    this.#waitsForTrailers = options.waitForTrailers === true;
    if (options.endStream) this.writableEnded = true;
    // Deno 2.9.10 lacks the constant with which grpc-js refuses a request that is no gRPC call.
    const isNoCall = headers[":status"] === undefined && ":status" in headers;
    this.session.connection.respond(
      this.state,
      isNoCall ? { ":status": unsupportedMediaType } : headers,
      options.endStream === true,
    );
    this.checkEnd();
  }

  /** Sends the trailers. Must be called in the event `wantTrailers`. */
  sendTrailers(headers: SentHeaders): void {
    this.session.connection.finish(this.state, headers);
    this.checkEnd();
  }

  override end(): this {
    const isFirst = !this.writableEnded;
    super.end();
    if (isFirst && !this.destroyed && !this.state.isDrained) {
      this.#watch(Infinity);
      this.once("close", () => clearTimeout(this.#stalled));
    }
    return this;
  }

  override onDrained(): void {
    if (this.#waitsForTrailers) this.emit("wantTrailers");
    else this.session.connection.finish(this.state);
    this.checkEnd();
  }

  protected override isDone(): boolean {
    return this.state.isLocalEnded;
  }

  /**
   * Drops a complete answer if the client stops reading it. Its handler has ended, so nobody else
   * would notice.
   */
  #watch(leftBefore: number): void {
    this.#stalled = setTimeout(() => {
      const left = this.state.outgoing.reduce(
        (sum, { content, at }) => sum + content.length - at,
        0,
      );
      if (left < leftBefore) this.#watch(left);
      else this.close(errorCodes.cancel);
    }, this.#stalledMs);
    this.#stalled.unref();
  }
}
