/** Receives webhooks. A request is answered when its records are settled. */
import { bareHost } from "../../../base/address_forms.ts";
import { bindError } from "../../../base/bind_error.ts";
import { asConveyorError, Code, quote } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import type { Deliver, Listener, SourceDriver } from "../../contract.ts";
import {
  lastAnswersMs,
  openRequestBytesMax,
  requestBodyMs,
} from "../../limits.ts";
import { joined } from "../../parts/node_buffer.ts";
import { hasToken, isSigned } from "../../parts/http_credentials.ts";
import {
  recordsOfRequest,
  RefusedRequest,
  tooLarge,
} from "./request_records.ts";
import type { HttpSourceOptions } from "./definition.ts";

export const driver: SourceDriver<HttpSourceOptions> = {
  open: (options) => new Webhook(options),
};

const headersByStatus: Readonly<Record<number, HeadersInit>> = {
  401: { "www-authenticate": "Bearer" },
  405: { allow: "POST, PUT" },
  429: { "retry-after": "1" },
  503: { "retry-after": "1" },
};

class Webhook implements Listener {
  readonly #options: HttpSourceOptions;
  #server: Deno.HttpServer | undefined;
  #openBytes = 0;
  readonly #closing = new AbortController();

  constructor(options: HttpSourceOptions) {
    this.#options = options;
  }

  listen(deliver: Deliver): void {
    const { listen, tls } = this.#options;
    const { hostname, port } = new URL(`tcp://${listen}`);
    try {
      this.#server = Deno.serve({
        hostname: bareHost(hostname),
        port: Number(port),
        ...tls,
        onListen: () => {},
      }, (request) => this.#accept(request, deliver).catch(refusalOf));
    } catch (error) {
      throw bindError("listen", listen, error);
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    if (this.#server) await inTime(lastAnswersMs, this.#server.shutdown());
  }

  async #accept(request: Request, deliver: Deliver): Promise<Response> {
    const options = this.#options;
    requireAllowed(request, options);
    let bytes = 0;
    try {
      const body = await bodyOf(request, this.#closing.signal, (length) => {
        bytes += length;
        this.#openBytes += length;
        if (bytes > options.max_bytes) throw tooLarge(options.max_bytes);
        if (this.#openBytes > openRequestBytesMax) {
          throw new RefusedRequest(429, "Too many requests are open");
        }
      });
      requireSigned(request, body, options);
      const records = recordsOfRequest(request, body, options);
      const reasons = records.length > 0 ? await deliver(records) : [];
      return Response.json(
        { accepted: records.length - reasons.length, error: reasons[0] },
        { status: reasons.length > 0 ? 422 : 200 },
      );
    } finally {
      this.#openBytes -= bytes;
    }
  }
}

function requireAllowed(
  { method, url, headers }: Request,
  { path, token, signature }: HttpSourceOptions,
): void {
  if (!hasToken(headers.get("authorization"), token)) {
    throw new RefusedRequest(401, "The bearer token is missing or wrong");
  }
  // Otherwise any web page could post to a port on its visitor's machine.
  if (headers.has("origin") && !token && !signature) {
    throw new RefusedRequest(403, 'Requests of web pages need a "token"');
  }
  const { pathname } = new URL(url);
  if (path !== undefined && pathname !== path) {
    throw new RefusedRequest(404, `The path ${quote(pathname)} is unknown`);
  }
  if (method !== "POST" && method !== "PUT") {
    throw new RefusedRequest(
      405,
      `The method must be POST or PUT, found ${quote(method)}`,
    );
  }
}

function requireSigned(
  { headers }: Request,
  body: Uint8Array,
  { signature }: HttpSourceOptions,
): void {
  if (signature === undefined) return;
  const { header, secret } = signature;
  if (isSigned(headers.get(header), body, secret)) return;
  throw new RefusedRequest(401, `The header ${header} is missing or wrong`);
}

/** `reserve` gets the length of each chunk, and throws if there is no room for it. */
async function bodyOf(
  { body }: Request,
  closing: AbortSignal,
  reserve: (length: number) => void,
): Promise<Uint8Array> {
  if (body === null) return new Uint8Array(0);
  const reader = body.getReader();
  const chunks: Uint8Array[] = [];
  // Releasing the lock rejects the open read.
  const giveUp = (): void => reader.releaseLock();
  const timer = setTimeout(giveUp, requestBodyMs);
  closing.addEventListener("abort", giveUp);
  try {
    for (;;) {
      const { done, value } = await reader.read().catch(() => {
        throw closing.aborted
          ? new RefusedRequest(503, "The source is stopping")
          : new RefusedRequest(408, "The body did not arrive in time");
      });
      if (done) return joined(chunks);
      reserve(value.length);
      chunks.push(value);
    }
  } finally {
    clearTimeout(timer);
    closing.removeEventListener("abort", giveUp);
  }
}

function refusalOf(error: unknown): Response {
  const { code, message } = asConveyorError(error);
  const temporary = code === Code.ResourceExhausted ? 429 : 503;
  const status = error instanceof RefusedRequest ? error.status : temporary;
  const headers = headersByStatus[status] ?? {};
  return Response.json({ error: message }, { status, headers });
}
