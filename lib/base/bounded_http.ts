/**
 * `Deno.serve` with a bound on its clients. `Deno.serve` accepts each connection, and shows none of them. So this
 * server accepts them itself, and passes each to the same code of the runtime, which Deno keeps among its internals.
 *
 * Deno 2.9.10 keeps the socket of a TLS handshake until the client goes on or leaves, even after `close`. So a port
 * with TLS accepts plain connections, and relays them to its TLS listener on loopback. Closing a relay ends its handshake.
 */
import { messageOf } from "./errors.ts";
import {
  type HttpBounds,
  type HttpConnection,
  HttpCrowd,
} from "./http_crowd.ts";
import { log } from "./log.ts";
import {
  mayRelay,
  relayBetween,
  relayedAddress,
  TcpRelay,
} from "./tcp_relay.ts";

export interface HttpServeOptions {
  readonly hostname: string;
  readonly port: number;
  readonly tls: Deno.TlsCertifiedKeyPem | undefined;
  /** Stops the server, and cuts its connections. */
  readonly signal: AbortSignal;
  /** Without them, the port takes any number of clients. */
  readonly bounds: HttpBounds | undefined;
  /** True if the caller has put its own `TcpRelay` before each connection. @default false */
  readonly isRelayed?: boolean;
}

export type RuntimeServer = Pick<
  Deno.HttpServer<Deno.NetAddr>,
  "addr" | "finished" | "shutdown"
>;

type Answer = (request: Request) => Promise<Response>;

type ServeConnection = (
  connection: Deno.Conn,
  signal: AbortSignal,
  handler: Deno.ServeHandler,
  onError: (error: unknown) => Response,
  onListen: () => void,
) => RuntimeServer;

interface ConnectionServer {
  readonly server: RuntimeServer;
  readonly cut: AbortController;
}

/** A function, because Node.js loads this file too. */
function connectionServer(): ServeConnection | undefined {
  return Reflect.get(Deno, Reflect.get(Deno, "internal"))
    ?.serveHttpOnConnection;
}

/** False if this Deno lacks the internal function. An HTTP port then takes any number of clients. */
export function canBoundHttp(): boolean {
  return connectionServer() !== undefined;
}

/** Throws if it cannot listen. After a failed accept, the port closes and `finished` rejects. */
export function serveHttp(
  options: HttpServeOptions,
  answer: Answer,
): RuntimeServer {
  const { hostname, port, tls, signal, bounds } = options;
  if (bounds && canBoundHttp()) {
    return new BoundedServer(options, bounds, answer);
  }
  const onListen = (): void => {};
  return Deno.serve({ hostname, port, ...tls, signal, onListen }, answer);
}

class BoundedServer implements RuntimeServer {
  readonly addr: Deno.NetAddr;
  readonly finished: Promise<void>;
  readonly #listener: Deno.Listener<Deno.TcpConn | Deno.TlsConn, Deno.NetAddr>;
  /** The public port, if `#listener` is behind this server's own relays. */
  readonly #front: Deno.TcpListener | undefined;
  readonly #relays: Set<TcpRelay> = new Set();
  readonly #crowd: HttpCrowd;
  readonly #answer: Answer;
  readonly #servers: Set<ConnectionServer> = new Set();
  #isListening = true;

  constructor(
    { hostname, port, tls, signal, isRelayed }: HttpServeOptions,
    bounds: HttpBounds,
    answer: Answer,
  ) {
    const alpnProtocols = ["h2", "http/1.1"];
    const hasFront = tls !== undefined && !isRelayed && mayRelay();
    const address = hasFront ? relayedAddress : { hostname, port };
    this.#listener = tls
      ? Deno.listenTls({ ...address, ...tls, alpnProtocols })
      : Deno.listen(address);
    try {
      this.#front = hasFront ? Deno.listen({ hostname, port }) : undefined;
    } catch (error) {
      this.#listener.close();
      throw error;
    }
    this.addr = (this.#front ?? this.#listener).addr;
    this.#crowd = new HttpCrowd(bounds);
    this.#answer = answer;
    signal.addEventListener("abort", () => {
      this.#closePort();
      for (const { cut } of this.#servers) cut.abort();
      for (const relay of this.#relays) relay.close();
    }, { once: true });
    this.finished = this.#run();
  }

  /** Closes the port, and lets open requests finish. */
  async shutdown(): Promise<void> {
    this.#closePort();
    await Promise.all(this.#servers.values().map((it) => it.server.shutdown()));
  }

  async #run(): Promise<void> {
    await Promise.all([
      this.#accept(this.#listener, (socket) => this.#serve(socket)),
      this.#front && this.#accept(this.#front, (socket) => this.#relay(socket)),
    ]);
    await Promise.allSettled(
      this.#servers.values().map((it) => it.server.finished),
    );
  }

  async #accept<Socket extends Deno.Conn>(
    listener: { accept(): Promise<Socket> },
    take: (socket: Socket) => void,
  ): Promise<void> {
    while (this.#isListening) {
      try {
        const socket = await listener.accept();
        if (this.#isListening) take(socket);
        else socket.close();
      } catch (error) {
        if (!hasLeft(error) && this.#closePort()) throw error;
      }
    }
  }

  #relay(socket: Deno.TcpConn): void {
    const relay = new TcpRelay(socket, this.#listener.addr);
    this.#relays.add(relay);
    void relay.ended.then(() => this.#relays.delete(relay));
  }

  /** Returns false if the port was closed already. */
  #closePort(): boolean {
    if (!this.#isListening) return false;
    this.#isListening = false;
    this.#listener.close();
    this.#front?.close();
    return true;
  }

  #serve(socket: Deno.TcpConn | Deno.TlsConn): void {
    if ("setNoDelay" in socket) socket.setNoDelay(true);
    const cut = connectionCut();
    const { remoteAddr, localAddr } = socket;
    // The relay may learn its own address only after this accept.
    const relay = () => relayBetween(remoteAddr, localAddr);
    const connection: HttpConnection = {
      destroy: () => {
        cut.abort();
        relay()?.close();
      },
    };
    const server = connectionServer()!(
      socket,
      cut.signal,
      (request, info) => this.#respond(connection, request, info),
      failure,
      () => {},
    );
    const served = { server, cut };
    this.#servers.add(served);
    this.#crowd.connected(connection);
    const ended = async (): Promise<void> => {
      this.#servers.delete(served);
      // A relay counts until its client has read the last answer.
      await relay()?.ended;
      this.#crowd.disconnected(connection);
    };
    server.finished.then(ended, ended);
  }

  #respond(
    connection: HttpConnection,
    request: Request,
    info: Deno.ServeHandlerInfo,
  ): Response | Promise<Response> {
    const refusal = this.#crowd.requestBegins(connection, request.url);
    if (refusal !== undefined) {
      const headers = { "retry-after": "1", connection: "close" };
      const text = `${refusal}: send this one again later\n`;
      return new Response(text, { status: 503, headers });
    }
    const ended = (): void => this.#crowd.requestEnded(connection);
    info.completed.then(ended, ended);
    return this.#answer(request);
  }
}

/**
 * The runtime's listener throws if its connection is closing already, and nothing shows that state. An error in a
 * listener would end the process.
 */
function connectionCut(): AbortController {
  const cut = new AbortController();
  const listen = cut.signal.addEventListener.bind(cut.signal);
  cut.signal.addEventListener = (
    type: string,
    listener: (event: unknown) => void,
  ) =>
    listen(type, (event: unknown) => {
      try {
        listener(event);
      } catch (error) {
        if (!(error instanceof Deno.errors.BadResource)) throw error;
      }
    });
  return cut;
}

/** True if the client has reset its connection before the accept, as the checks of load balancers do. */
function hasLeft(error: unknown): boolean {
  const { NotConnected, ConnectionAborted, ConnectionReset } = Deno.errors;
  return [NotConnected, ConnectionAborted, ConnectionReset]
    .some((kind) => error instanceof kind);
}

function failure(error: unknown): Response {
  log.error("HTTP request failed", { reason: messageOf(error) });
  return new Response("Internal Server Error", { status: 500 });
}
