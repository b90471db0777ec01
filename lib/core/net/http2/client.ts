/** The client side of a connection. It replaces `connect` of node:http2 for grpc-js. */
import type { Socket } from "node:net";
import { codedError } from "./errors.ts";
import type { SentHeaders } from "./protocol/header_fields.ts";
import { StreamState } from "./protocol/stream_state.ts";
import { Session, type SessionOptions } from "./session.ts";
import { Stream } from "./stream.ts";

/** The options that grpc-js passes with an address. */
export interface ConnectOptions extends SessionOptions {
  /** Returns a connected socket. */
  readonly createConnection: () => Socket;
}

/** Starts a session over a connected socket. */
export function connect(
  authority: string,
  options: ConnectOptions,
): ClientSession {
  return new ClientSession(authority, options);
}

/** A session with a server. */
export class ClientSession extends Session {
  readonly #scheme: string;
  readonly #authority: string;
  #isGoneAway = false;

  constructor(authority: string, options: ConnectOptions) {
    const isServer = false;
    super(
      options.createConnection(),
      { isServer, maxConcurrentStreams: 0 },
      options,
    );
    const { protocol, host } = new URL(authority);
    this.#scheme = protocol.slice(0, -1);
    this.#authority = host;
  }

  /** Starts a call. Throws if the connection accepts no more calls. */
  request(headers: SentHeaders): ClientStream {
    if (this.closed || this.destroyed || this.#isGoneAway) {
      throw codedError(
        "ERR_HTTP2_GOAWAY_SESSION",
        "New streams cannot be created after receiving a GOAWAY",
      );
    }
    const state = new StreamState(0, 0);
    const stream = new ClientStream(this, state);
    this.connection.request(state, {
      ":scheme": this.#scheme,
      ":authority": this.#authority,
      ...headers,
    });
    return stream;
  }

  /** Servers send no requests. */
  override onRequest(): void {}

  override onGoaway(...args: Parameters<Session["onGoaway"]>): void {
    this.#isGoneAway = true;
    super.onGoaway(...args);
  }
}

/** A call of a client. */
export class ClientStream extends Stream {
  override onDrained(): void {
    this.session.connection.finish(this.state);
    this.checkEnd();
  }

  protected override isDone(isReadEnded: boolean): boolean {
    // A server that has answered may never read the rest of the request, so the stream ends here.
    // After an answer without trailers, grpc-js would otherwise wait for ever.
    return isReadEnded;
  }
}
