/**
 * The HTTP server of the router, with metrics for Prometheus and health checks for orchestrators.
 * A router adds the pages of its dashboard.
 */
import {
  bareHost,
  formOption,
  hostIn,
  tcpListenForm,
} from "../base/address_forms.ts";
import { bindError } from "../base/bind_error.ts";
import { LastingServer, type ServerRun } from "../base/lasting_server.ts";
import { log } from "../base/log.ts";
import { portOutage } from "../base/port_outages.ts";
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

/** A running HTTP server. */
export class HttpServer implements AsyncDisposable {
  /** The address in the form `host:port`. */
  readonly address: string;
  readonly #servers: readonly LastingServer[];
  readonly #closing: AbortController;

  private constructor(
    servers: readonly LastingServer[],
    address: string,
    closing: AbortController,
  ) {
    this.#closing = closing;
    this.#servers = servers;
    this.address = address;
  }

  /**
   * Listens on `address`, in the form `host:port`. Port 0 selects a free port. `option` is the name
   * of the option with this address, for errors. Throws Unavailable if the address is in use, and
   * InvalidArgument if it is malformed. `sockets` are bound in place of `address`, and must include it.
   */
  static async listen(
    address: string,
    content: HttpContent,
    option = "address",
    sockets: readonly string[] = [address],
  ): Promise<HttpServer> {
    formOption(option, address, tcpListenForm);
    const closing = new AbortController();
    const { signal } = closing;
    const servers: LastingServer[] = [];
    try {
      for (const socket of sockets) {
        const serve = (run: ServerRun) => serveAt(socket, run, content);
        servers.push(new LastingServer({ address, log, signal, serve }));
      }
    } catch (cause) {
      await new HttpServer(servers, address, closing).close();
      throw bindError(option, address, cause);
    }
    const bound = address.replace(/\d+$/, String(servers[0]!.addr.port));
    return new HttpServer(servers, bound, closing);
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
): Deno.HttpServer<Deno.NetAddr> {
  return Deno.serve(
    {
      hostname: bareHost(hostIn(socket)),
      port: lastPort ?? Number(socket.split(":").at(-1)),
      signal,
      onListen: () => {},
    },
    async (request) =>
      await content.pages?.(request) ?? answer(request, content),
  );
}

function answer(request: Request, content: HttpContent): Response {
  if (request.method !== "GET" && request.method !== "HEAD") {
    return text(405, "Only GET is supported\n");
  }
  const { pathname } = new URL(request.url);
  switch (pathname) {
    case "/metrics":
      return metricsFor(request, content);
    case "/healthz":
      return text(200, "alive\n");
    case "/readyz": {
      const reason = content.unready() ?? portOutage();
      return reason === undefined
        ? text(200, "ready\n")
        : text(503, `${reason}\n`);
    }
    default:
      return text(404, "Not found. Available: /metrics, /healthz, /readyz\n");
  }
}

function metricsFor(request: Request, content: HttpContent): Response {
  const authorization = request.headers.get("authorization") ?? undefined;
  const refusal = content.access?.metricsRefusal(authorization);
  if (refusal === undefined) {
    const isShown = content.access?.metricsFilter?.(authorization);
    return new Response(exposition(content.metrics, isShown), {
      headers: { "content-type": expositionType },
    });
  }
  const status = authorization === undefined ? 401 : 403;
  const response = text(status, `Cannot read the metrics: ${refusal}\n`);
  response.headers.set("www-authenticate", "Bearer");
  return response;
}

function text(status: number, body: string): Response {
  return new Response(body, {
    status,
    headers: { "content-type": "text/plain; charset=utf-8" },
  });
}
