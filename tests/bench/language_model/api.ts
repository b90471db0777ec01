/**
 * The HTTP API of a language model, which answers a prompt in capitals. As real APIs do, it demands a key and a
 * length, compresses its answers, words each refusal differently, and finishes a request that its caller has left.
 */
import { gzipSync } from "node:zlib";
import { pause } from "../../../lib/base/pause.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { type ApiJob, minuteMs, openRequestsMax } from "./jobs.ts";

export class LanguageModelApi implements AsyncDisposable {
  /** The tokens on which it has worked, with repeats. */
  paidTokens = 0;
  refusals = 0;
  firstRequestMs = Infinity;
  lastAnswerMs = 0;
  readonly #server = new LoopbackApi((_, request) => this.#answer(request));
  readonly host: string = this.#server.host;
  readonly #job: ApiJob;
  readonly #closing = new AbortController();
  #open = 0;
  /** When the quota is full again. */
  #fullMs = 0;

  constructor(job: ApiJob) {
    this.#job = job;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    return this.#server[Symbol.asyncDispose]();
  }

  async #answer(request: Request): Promise<Response> {
    this.firstRequestMs = Math.min(this.firstRequestMs, performance.now());
    const malformed = headFailure(request);
    if (malformed) return malformed;
    const takesGzip = request.headers.get("accept-encoding")?.includes("gzip");
    const body = await request.json().catch(() => null);
    const text = `${body?.messages?.[0]?.content}`;
    const prompt = this.#job.prompts[parseInt(text)];
    if (!prompt) return failure(400, "The body has no valid messages.");
    const refusal = this.#open < openRequestsMax
      ? this.#spend(prompt.tokens)
      : new Response("<h1>Slow down</h1>", { status: 429 });
    if (refusal) {
      this.refusals++;
      return refusal;
    }
    this.#open++;
    await pause(prompt.answerMs, this.#closing.signal).catch(() => {});
    this.#open--;
    this.lastAnswerMs = performance.now();
    const answer = { choices: [{ message: { content: text.toUpperCase() } }] };
    if (!takesGzip) return Response.json(answer);
    return new Response(new Uint8Array(gzipSync(JSON.stringify(answer))), {
      headers: {
        "content-type": "application/json",
        "content-encoding": "gzip",
      },
    });
  }

  /** Returns a refusal if too few tokens are left. Smaller prompts can take them again before its `Retry-After` ends. */
  #spend(tokens: number): Response | undefined {
    const { tokensPerMinute = Infinity } = this.#job;
    const nowMs = performance.now();
    const fullMs = Math.max(this.#fullMs, nowMs) +
      tokens / tokensPerMinute * minuteMs;
    const seconds = Math.ceil((fullMs - nowMs - minuteMs) / 1_000);
    if (seconds > 0) {
      const message =
        `Your plan allows ${tokensPerMinute} TPM, and this prompt needs ${tokens}. Come back in ${seconds}s.`;
      return failure(429, message, { "retry-after": `${seconds}` });
    }
    this.#fullMs = fullMs;
    this.paidTokens += tokens;
    return undefined;
  }
}

function headFailure({ method, headers }: Request): Response | undefined {
  if (method !== "POST") return failure(405, "Use POST.");
  if (headers.get("authorization") !== "Bearer bench") {
    return failure(401, "The key is unknown.");
  }
  if (!headers.has("content-length")) {
    return failure(411, "The body has no length.");
  }
  if (headers.get("content-type") !== "application/json") {
    return failure(415, "The body must be JSON.");
  }
  return undefined;
}

function failure(
  status: number,
  message: string,
  headers: HeadersInit = {},
): Response {
  return Response.json({ error: { message } }, { status, headers });
}
