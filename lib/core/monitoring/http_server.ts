/**
 * The HTTP server of the router, with metrics for Prometheus and health checks for orchestrators.
 * A router adds the pages of its dashboard.
 */
import {
  bareHost,
  formOption,
  hostIn,
  tcpListenForm,
} from "../../base/address_forms.ts";
import { bindError } from "../../base/bind_error.ts";
import { type RuntimeServer, serveHttp } from "../../base/bounded_http.ts";
import type { HttpBounds } from "../../base/http_crowd.ts";
import { LastingServer, type ServerRun } from "../../base/lasting_server.ts";
import { log } from "../../base/log.ts";
import { portOutage } from "../../base/port_outages.ts";
import { exposition, expositionType } from "./exposition.ts";
import type { MetricSource } from "./sample.ts";

/** The content of the pages. */
export interface HttpContent {
  readonly metrics: readonly MetricSource[];
  /** Says why a request with this header may not read the metrics. @default all may */
  readonly access?: {
    metricsRefusal(authorization: string | undefined): string | undefined;
    /** Says which series the request may see. Undefined if it may see all. */
    metricsFilter?(
      authorization: string | undefined,
    ): ((series: string) => boolean) | undefined;
  };
  /** The reason why the node cannot take records. Undefined if it is ready. */
  readonly unready: () => string | undefined;
  /** Answers requests for further paths. Resolves with undefined if it has no such path. */
  readonly pages?: (request: Request) => Promise<Response | undefined>;
}

/** A certificate and its private key, as PEM. */
export interface HttpTls {
  readonly cert: string;
  readonly key: string;
}

export interface HttpPortOptions {
  /** The name of the option with the address, for errors. @default "address" */
  readonly option?: string;
  /** They are bound in place of the address, and must include it. @default the address */
  readonly sockets?: readonly string[] | undefined;
  /** @default plain HTTP */
  readonly tls?: HttpTls | undefined;
  /** @default any number of clients */
  readonly bounds?: HttpBounds | undefined;
}

/** True if orchestrators or monitors call the path. They must get in while the port is full. */
export function isProbePath(path: string): boolean {
  return ["/healthz", "/readyz", "/metrics"].includes(path);
}

/** A running HTTP server. */
export class HttpServer implements AsyncDisposable {
  readonly #servers: LastingServer[] = [];
  readonly #closing = new AbortController();
  readonly #givenAddress: string;
  #tls: HttpTls | undefined;

  private constructor(address: string, tls: HttpTls | undefined) {
    this.#givenAddress = address;
    this.#tls = tls;
  }

  /**
   * Listens on `address`, in the form `host:port`. Port 0 selects a free port. Throws Unavailable if the address is
   * in use, and InvalidArgument if it is malformed.
   */
  static async listen(
    address: string,
    content: HttpContent,
    { option = "address", sockets = [address], tls, bounds }: HttpPortOptions =
      {},
  ): Promise<HttpServer> {
    formOption(option, address, tcpListenForm);
    const server = new HttpServer(address, tls);
    const { signal } = server.#closing;
    try {
      for (const socket of sockets) {
        const serve = (run: ServerRun) =>
          serveAt(socket, run, content, { tls: server.#tls, bounds });
        server.#servers.push(
          new LastingServer({ address, log, signal, serve }),
        );
      }
    } catch (cause) {
      await server.close();
      throw bindError(option, address, cause);
    }
    return server;
  }

  /** The address in the form `host:port`. */
  get address(): string {
    return this.#givenAddress.replace(/\d+$/, `${this.#servers[0]!.addr.port}`);
  }

  get scheme(): "http" | "https" {
    return this.#tls ? "https" : "http";
  }

  /** A server of the runtime cannot change its certificate, so this cuts the open connections. A plain port stays plain. */
  renewTls(tls: HttpTls): void {
    if (this.#tls === undefined || this.#tls.cert === tls.cert) return;
    this.#tls = tls;
    for (const server of this.#servers) server.restart();
  }

  /** Stops the server and closes its connections, as a live stream never ends by itself. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#servers.map(({ finished }) => finished));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function serveAt(
  socket: string,
  { signal, lastPort }: ServerRun,
  content: HttpContent,
  { tls, bounds }: HttpPortOptions,
): RuntimeServer {
  return serveHttp(
    {
      hostname: bareHost(hostIn(socket)),
      port: lastPort ?? Number(socket.split(":").at(-1)),
      tls: tls && { cert: tls.cert, key: tls.key },
      signal,
      bounds,
    },
    async (request) =>
      await content.pages?.(request) ?? answer(request, content),
  );
}

function answer(request: Request, content: HttpContent): Response {
  const { pathname } = new URL(request.url);
  const isRead = request.method === "GET" || request.method === "HEAD";
  if (isRead && pathname === "/healthz") return text(200, "alive\n");
  if (isRead && pathname === "/readyz") return readiness(content);
  const authorization = request.headers.get("authorization") ?? undefined;
  const refusal = content.access?.metricsRefusal(authorization);
  if (refusal !== undefined) {
    const status = authorization === undefined ? 401 : 403;
    const response = text(status, `Cannot read the metrics: ${refusal}\n`);
    response.headers.set("www-authenticate", "Bearer");
    return response;
  }
  if (!isRead) return text(405, "Only GET is supported\n");
  if (pathname !== "/metrics") {
    return text(404, "Not found. Available: /metrics, /healthz, /readyz\n");
  }
  const isShown = content.access?.metricsFilter?.(authorization);
  return new Response(exposition(content.metrics, isShown), {
    headers: { "content-type": expositionType },
  });
}

function readiness(content: HttpContent): Response {
  const reason = content.unready() ?? portOutage();
  return reason === undefined ? text(200, "ready\n") : text(503, `${reason}\n`);
}

function text(status: number, body: string): Response {
  return new Response(body, {
    status,
    headers: { "content-type": "text/plain; charset=utf-8" },
  });
}
