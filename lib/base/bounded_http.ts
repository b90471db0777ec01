/**
 * `Deno.serve` with a bound on its clients. `Deno.serve` accepts each connection, and shows none of them. So this
 * server accepts them itself, and passes each to the same code of the runtime, which Deno keeps among its internals.
 */
import { messageOf } from "./errors.ts";
import {
  type HttpBounds,
  type HttpConnection,
  HttpCrowd,
} from "./http_crowd.ts";
import { log } from "./log.ts";

export interface HttpServeOptions {
  readonly hostname: string;
  readonly port: number;
  readonly tls: Deno.TlsCertifiedKeyPem | undefined;
  /** Stops the server, and cuts its connections. */
  readonly signal: AbortSignal;
  /** Without them, the port takes any number of clients. */
  readonly bounds: HttpBounds | undefined;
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
  readonly #crowd: HttpCrowd;
  readonly #answer: Answer;
  readonly #servers: Map<HttpConnection, RuntimeServer> = new Map();
  #isListening = true;

  constructor(
    { hostname, port, tls, signal }: HttpServeOptions,
    bounds: HttpBounds,
    answer: Answer,
  ) {
    const alpnProtocols = ["h2", "http/1.1"];
    this.#listener = tls
      ? Deno.listenTls({ hostname, port, ...tls, alpnProtocols })
      : Deno.listen({ hostname, port });
    this.addr = this.#listener.addr;
    this.#crowd = new HttpCrowd(bounds);
    this.#answer = answer;
    signal.addEventListener("abort", () => {
      this.#closePort();
      for (const connection of this.#servers.keys()) connection.destroy();
    }, { once: true });
    this.finished = this.#accept();
  }

  /** Closes the port, and lets open requests finish. */
  async shutdown(): Promise<void> {
    this.#closePort();
    await Promise.all(this.#servers.values().map((it) => it.shutdown()));
  }

  async #accept(): Promise<void> {
    while (this.#isListening) {
      try {
        this.#serve(await this.#listener.accept());
      } catch (error) {
        if (!hasLeft(error) && this.#closePort()) throw error;
      }
    }
    await Promise.allSettled(this.#servers.values().map((it) => it.finished));
  }

  /** Returns false if the port was closed already. */
  #closePort(): boolean {
    if (!this.#isListening) return false;
    this.#isListening = false;
    this.#listener.close();
    return true;
  }

  #serve(socket: Deno.TcpConn | Deno.TlsConn): void {
    if (!this.#isListening) return socket.close();
    if ("setNoDelay" in socket) socket.setNoDelay(true);
    const cut = connectionCut();
    const connection: HttpConnection = { destroy: () => cut.abort() };
    const server = connectionServer()!(
      socket,
      cut.signal,
      (request, info) => this.#respond(connection, request, info),
      failure,
      () => {},
    );
    this.#servers.set(connection, server);
    this.#crowd.connected(connection);
    const ended = (): void => {
      this.#servers.delete(connection);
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
