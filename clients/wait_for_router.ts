/**
 * Waits for a router that does not answer. The processes of a pipeline start and stop in any order.
 * So sources and services wait for their router instead of failing, unless the program sets a
 * timeout.
 */
import { pause } from "../lib/base/pause.ts";
import { backoffMs } from "../lib/base/retry.ts";
import { resolveRetryPolicy } from "../lib/base/retry_option.ts";
import { asConveyorError, Code } from "../lib/base/errors.ts";
import { connectTimeoutMs } from "../lib/core/net/limits.ts";
import { systemRandom } from "../lib/base/random.ts";
import type { ConnectOptions } from "../lib/core/net/channel_options.ts";

/** Time without an answer after which sources and services log that they wait for their router. */
const routerNoticeMs = 1_000;

/** Reports once that a router does not answer, and once that it answers again. */
export class RouterNotice {
  readonly #onFailure: (reason: unknown) => void;
  readonly #onAnswer: () => void;
  /** The reported failure; undefined while the router answers. */
  #said: Code | string | undefined;

  /**
   * `onFailure` is called with the first reason, and again if the kind of failure changes.
   * `onAnswer` is called when the router answers again.
   */
  constructor(onFailure: (reason: unknown) => void, onAnswer: () => void) {
    this.#onFailure = onFailure;
    this.#onAnswer = onAnswer;
  }

  /** An attempt failed. */
  failed(reason: unknown): void {
    const kind = kindOf(reason);
    if (kind === this.#said) return;
    this.#said = kind;
    this.#onFailure(reason);
  }

  /** The router answered. */
  answered(): void {
    if (this.#said === undefined) return;
    this.#said = undefined;
    this.#onAnswer();
  }
}

/**
 * Calls `attempt` with connection options and returns its result. Without `connectTimeoutMs` in
 * `options`, it is repeated until a router answers, and `notice` reports the wait.
 */
export async function waitForRouter<T>(
  options: ConnectOptions,
  notice: RouterNotice,
  attempt: (options: ConnectOptions) => Promise<T>,
): Promise<T> {
  if (options.connectTimeoutMs !== undefined) return await attempt(options);
  const policy = resolveRetryPolicy();
  for (let attempts = 1;; attempts++) {
    // The first attempt is short, so that the reason is logged soon.
    const timeoutMs = attempts === 1 ? routerNoticeMs : connectTimeoutMs;
    try {
      const result = await attempt({ ...options, connectTimeoutMs: timeoutMs });
      notice.answered();
      return result;
    } catch (error) {
      if (!isAway(error) || options.signal?.aborted) throw error;
      notice.failed(error);
    }
    const pauseMs = backoffMs(policy, attempts, systemRandom);
    // The next attempt reports an aborted signal.
    await pause(pauseMs, options.signal);
  }
}

/** A failure of TLS is its own kind, because it needs an operator. */
function kindOf(error: unknown): Code | string {
  const { code, problem } = asConveyorError(error);
  return problem?.kind ?? (isAway(error) ? Code.Unavailable : code);
}

/**
 * Whether an error means that no router answered. A call is also canceled when its router stops.
 */
function isAway(error: unknown): boolean {
  const { code } = asConveyorError(error);
  return code === Code.Unavailable || code === Code.DeadlineExceeded ||
    code === Code.Canceled;
}
