/**
 * The HTTP server of the router, with metrics for Prometheus and health checks for orchestrators.
 * A router adds the pages of its dashboard.
 */
import { bareHost, formOption, tcpListenForm } from "../base/address_forms.ts";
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
  readonly #server: LastingServer;
  readonly #closing: AbortController;

  private constructor(
    server: LastingServer,
    address: string,
    closing: AbortController,
  ) {
    this.#closing = closing;
    this.#server = server;
    this.address = address;
  }

  /**
   * Listens on `address`, in the form `host:port`. Port 0 selects a free port. `option` is the name
   * of the option with this address, for errors. Throws Unavailable if the address is in use, and
   * InvalidArgument if it is malformed. `socketAddress` is bound in place of `address`, and must include it.
   */
  static async listen(
    address: string,
    content: HttpContent,
    option = "address",
    socketAddress = address,
  ): Promise<HttpServer> {
    formOption(option, address, tcpListenForm);
    const colon = socketAddress.lastIndexOf(":");
    const hostname = bareHost(socketAddress.slice(0, colon));
    const bound = Promise.withResolvers<Deno.NetAddr>();
    const closing = new AbortController();
    try {
      const serve = ({ signal, lastPort }: ServerRun) =>
        Deno.serve(
          {
            hostname,
            port: lastPort ?? Number(socketAddress.slice(colon + 1)),
            signal,
            onListen: bound.resolve,
          },
          async (request) =>
            await content.pages?.(request) ?? answer(request, content),
        );
      const { signal } = closing;
      const server = new LastingServer({ address, log, signal, serve });
      const { port } = await bound.promise;
      return new HttpServer(
        server,
        address.replace(/\d+$/, String(port)),
        closing,
      );
    } catch (cause) {
      throw bindError(option, address, cause);
    }
  }

  /** Stops the server and closes its connections, as a live stream never ends by itself. Idempotent. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#server.finished;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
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
