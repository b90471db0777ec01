/**
 * Sends requests over the connections of `connectLeniently`, with HTTP/1.1. It acts as `fetch` does with
 * `redirect: "manual"`, so a connector sees no difference.
 *
 *   a POST                          opens a connection, which stays for the next request
 *   a GET, answered with gzip       the body is unpacked while it is read
 *   a GET with Range                the body stays as the server has stored it
 *   a reused connection is cut      the request is sent once more, and `wasCut` is called
 *   `signal` ends a request         it is not sent again
 *   the certificate is refused      NotConnected: the server has seen nothing
 */
import {
  Agent,
  type ClientRequest,
  type IncomingMessage,
  request as httpRequest,
  type RequestOptions,
} from "node:http";
import { type Duplex, pipeline, type Readable } from "node:stream";
import { finished } from "node:stream/promises";
import { createBrotliDecompress, createGunzip } from "node:zlib";
import { messageOf } from "../../../base/errors.ts";
import { connectionIdleMs } from "../connection/limits.ts";
import { connectLeniently, type HttpTls, NotConnected } from "./lenient_tls.ts";

const statusesWithoutBody: ReadonlySet<number> = new Set([204, 205, 304]);

export interface LenientRequest {
  readonly method: string;
  /** The names are in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  readonly body: Uint8Array | undefined;
  readonly signal: AbortSignal;
  /** Called if the request is repeated after a cut, because the server can still apply the first one. */
  readonly wasCut: (() => void) | undefined;
}

/** The agent gets the options of the request for which it opens a connection. */
interface DialOptions extends RequestOptions {
  dial(): Promise<Duplex>;
}

/** No byte of an answer has come. The server may have closed the connection while it was idle. */
class ReusedConnectionCut extends Error {}

class DialingAgent extends Agent {
  override createConnection(
    options: RequestOptions,
    done?: (error: Error | null, socket: Duplex) => void,
  ): undefined {
    (options as DialOptions).dial().then(
      (socket) => done?.(null, socket),
      (error) => done?.(error, undefined as never),
    );
  }
}

export class LenientClient {
  readonly #tls: HttpTls;
  readonly #agent: Agent = new DialingAgent({
    keepAlive: true,
    timeout: connectionIdleMs,
  });

  constructor(tls: HttpTls) {
    this.#tls = tls;
  }

  /** `signal` also ends the body of the answer. */
  async send(url: URL, request: LenientRequest): Promise<Response> {
    try {
      return await this.#sendOnce(url, request);
    } catch (error) {
      if (!(error instanceof ReusedConnectionCut)) throw error;
    }
    try {
      const response = await this.#sendOnce(url, request);
      request.wasCut?.();
      return response;
    } catch (error) {
      // If only the repeat has found no connection, the first request may have arrived.
      throw error instanceof NotConnected ? new Error(error.message) : error;
    }
  }

  /** Closes each connection once it is idle. Idempotent. */
  close(): void {
    this.#agent.maxFreeSockets = 0;
    for (const socket of Object.values(this.#agent.freeSockets).flat()) {
      socket?.destroy();
    }
  }

  async #sendOnce(url: URL, request: LenientRequest): Promise<Response> {
    const sent = this.#start(url, request);
    const isReused = sent.reusedSocket;
    // With this flag, Deno 2.9.10 repeats even an aborted request, and nothing can abort that repeat.
    sent.reusedSocket = false;
    let isConnected = false, hasHeard = false;
    sent.once("socket", (socket) => {
      isConnected = true;
      socket.once("data", () => hasHeard = true);
    });
    try {
      return await responseOf(await answerOf(sent), request);
    } catch (error) {
      sent.destroy();
      request.signal.throwIfAborted();
      const reason = messageOf(error);
      if (isReused && !hasHeard) throw new ReusedConnectionCut(reason);
      throw isConnected ? error : new NotConnected(reason);
    }
  }

  #start(url: URL, request: LenientRequest): ClientRequest {
    const { method, body, signal } = request;
    const options: DialOptions = {
      agent: this.#agent,
      host: url.host,
      method,
      path: url.pathname + url.search,
      headers: sentHeaders(url, request),
      signal,
      dial: () => connectLeniently(url, this.#tls, signal),
    };
    return httpRequest(options).end(body);
  }
}

function sentHeaders(
  url: URL,
  { method, headers, body }: LenientRequest,
): Record<string, string> {
  const hasLength = body !== undefined || ["POST", "PUT"].includes(method);
  return {
    accept: "*/*",
    "accept-encoding": headers.has("range") ? "identity" : "gzip,br",
    "user-agent": navigator.userAgent,
    ...Object.fromEntries(new Headers([...headers])),
    host: url.host,
    ...hasLength && { "content-length": `${body?.length ?? 0}` },
  };
}

function answerOf(sent: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    sent.on("error", reject);
    sent.once("close", () => reject(new Error("closed without an answer")));
    // The reader of the body gets each error too, also one from before its first read.
    sent.once("response", (message) => resolve(message.on("error", () => {})));
  });
}

async function responseOf(
  message: IncomingMessage,
  request: LenientRequest,
): Promise<Response> {
  const status = message.statusCode ?? 0;
  const headers = new Headers();
  for (const [name, values = []] of Object.entries(message.headersDistinct)) {
    for (const value of values) headers.append(name, value);
  }
  const isEmpty = request.method === "HEAD" ||
    statusesWithoutBody.has(status) || headers.get("content-length") === "0";
  if (isEmpty) {
    // Only then is the connection free for the next request.
    await finished(message.resume());
    return new Response(null, { status, headers });
  }
  const chunks = chunksOf(unpacked(message, request.headers), request.signal);
  return new Response(ReadableStream.from(chunks), { status, headers });
}

function unpacked(
  message: IncomingMessage,
  sent: LenientRequest["headers"],
): Readable {
  if (sent.has("range") || sent.get("accept-encoding") === "identity") {
    return message;
  }
  // The reader of the last stream gets the error of the pipeline.
  const through = (unpacker: Duplex) => pipeline(message, unpacker, () => {});
  switch (message.headers["content-encoding"]) {
    case "gzip":
      return through(createGunzip());
    case "br":
      return through(createBrotliDecompress());
    default:
      return message;
  }
}

/** An answer without a length ends with its connection, so an abort would look like its end. */
async function* chunksOf(
  body: Readable,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of body) yield new Uint8Array(chunk);
  } catch (error) {
    throw signal.aborted ? signal.reason : error;
  }
  signal.throwIfAborted();
}
