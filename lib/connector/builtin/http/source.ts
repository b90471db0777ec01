/** Receives webhooks. A request is answered when its records are settled. */
import { bareHost } from "../../../base/address_forms.ts";
import { bindError } from "../../../base/bind_error.ts";
import { systemClock } from "../../../base/clock.ts";
import { asConveyorError, Code, quote } from "../../../base/errors.ts";
import { inTime, pause } from "../../../base/pause.ts";
import type { Deliver, Listener, SourceDriver } from "../../contract.ts";
import { answerSendMs, lastAnswersMs } from "../../limits.ts";
import { hasToken } from "../../parts/http_credentials.ts";
import type { HttpSourceOptions } from "./definition.ts";
import { RequestBodies } from "./request_bodies.ts";
import {
  decompressed,
  recordsOfRequest,
  RefusedRequest,
} from "./request_records.ts";
import { Signatures } from "./signatures.ts";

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
  readonly #bodies: RequestBodies;
  readonly #signatures: Signatures | undefined;
  readonly #cut = new AbortController();
  #openRequests = 0;
  /** During `close`, resolves when no request is open. */
  #answered: PromiseWithResolvers<void> | undefined;

  constructor(options: HttpSourceOptions) {
    this.#options = options;
    this.#bodies = new RequestBodies(options.max_bytes);
    this.#signatures = options.signature && new Signatures(options.signature);
  }

  listen(deliver: Deliver): void {
    const { listen, tls } = this.#options;
    const { hostname, port } = new URL(`tcp://${listen}`);
    try {
      this.#server = Deno.serve({
        hostname: bareHost(hostname),
        port: Number(port),
        ...tls,
        signal: this.#cut.signal,
        onListen: () => {},
      }, (request) => this.#answer(request, deliver));
    } catch (error) {
      throw bindError("listen", listen, error);
    }
  }

  /** The runtime's `shutdown` waits for silent peers, and an abort after it throws. */
  async close(): Promise<void> {
    this.#bodies.close();
    if (this.#server === undefined) return;
    if (this.#openRequests > 0) {
      this.#answered ??= Promise.withResolvers();
      await inTime(lastAnswersMs, this.#answered.promise);
    }
    await pause(answerSendMs);
    this.#cut.abort();
    await inTime(lastAnswersMs, this.#server.finished);
  }

  async #answer(request: Request, deliver: Deliver): Promise<Response> {
    const options = this.#options;
    let body: Uint8Array | undefined;
    this.#openRequests++;
    try {
      const { headers, url } = request;
      const path = pathOf(url);
      requireAllowed(request, path, options);
      body = await this.#bodies.read(request);
      const signed = this.#signatures
        ?.check(headers, body, systemClock.nowMs());
      if (signed?.kind === "challenge") return new Response(signed.challenge);
      if (signed?.kind === "refused") {
        throw new RefusedRequest(401, signed.reason);
      }
      const coding = headers.get("content-encoding")?.toLowerCase();
      const plain = coding === undefined
        ? body
        : await decompressed(body, coding, options.max_bytes);
      const records = recordsOfRequest(
        headers,
        path,
        queryOf(url),
        plain,
        options,
        signed?.id,
      );
      const reasons = records.length > 0 ? await deliver(records) : [];
      // Slack would show the body of the answer to its user.
      if (options.signature?.scheme === "slack" && reasons.length === 0) {
        return new Response();
      }
      const accepted = records.length - reasons.length;
      return reasons.length === 0
        ? Response.json({ accepted })
        : Response.json({ accepted, error: reasons[0] }, { status: 422 });
    } catch (error) {
      return refusalOf(error);
    } finally {
      if (body) this.#bodies.release(body);
      if (--this.#openRequests === 0) this.#answered?.resolve();
    }
  }
}

/** A URL whose path the parser would not change: it has no folder "." and nothing to escape. */
const plainUrl = /^https?:\/\/[\w.:[\]-]+((?:\/(?!\.)[\w.~-]*)+)(?:\?|$)/;

function pathOf(url: string): string {
  return plainUrl.exec(url)?.[1] ?? new URL(url).pathname;
}

function queryOf(url: string): string {
  const at = url.indexOf("?");
  return at < 0 ? "" : url.slice(at + 1);
}

function requireAllowed(
  { method, headers }: Request,
  pathname: string,
  { path, token, signature }: HttpSourceOptions,
): void {
  if (token !== undefined && !hasToken(headers.get("authorization"), token)) {
    throw new RefusedRequest(401, "The bearer token is missing or wrong");
  }
  // Otherwise any web page could post to a port on its visitor's machine.
  if (!token && !signature && headers.get("origin") !== null) {
    throw new RefusedRequest(403, 'Requests of web pages need a "token"');
  }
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

function refusalOf(error: unknown): Response {
  const { code, message } = asConveyorError(error);
  const temporary = code === Code.ResourceExhausted ? 429 : 503;
  const status = error instanceof RefusedRequest ? error.status : temporary;
  const headers = headersByStatus[status] ?? {};
  return Response.json({ error: message }, { status, headers });
}
