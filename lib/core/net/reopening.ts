/**
 * The one rule for long streams: which ends are a reason to open the stream again, after what pause,
 * and when that is worth a warning. Proxies reset healthy streams all the time: after some bytes,
 * after an idle minute, and at each reload. So a single reset is no failure of the peer.
 */
import { type Clock, systemClock } from "../../base/clock.ts";
import {
  Code,
  type ConveyorError,
  hasCode,
  UnansweredError,
} from "../../base/errors.ts";
import { requiredObject, timeOption } from "../../base/options.ts";
import { pause } from "../../base/pause.ts";
import { type Random, systemRandom } from "../../base/random.ts";
import { backoffMs, isTransient } from "../../base/retry.ts";
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import { streamWorkedMs } from "./limits.ts";
import type { CallOptions } from "./transport.ts";

/** Streams that fail in a row before that is reported. A restart of the peer usually ends earlier. */
const streamFailuresUnsaid = 4;

/**
 * True if the transport or a proxy ended the call, and not the peer. A proxy that denies the call or
 * has no route for it refuses it like a peer.
 */
export function isReset(error: unknown): error is UnansweredError {
  if (!(error instanceof UnansweredError)) return false;
  const status = error.httpStatus ?? 0;
  // A stream that is reset with ENHANCE_YOUR_CALM ends with ResourceExhausted.
  return hasCode(error, Code.Unavailable, Code.ResourceExhausted) ||
    status === 413 || status >= 500;
}

/** True for a reset that leaves the connection open. The peer is then probably still there. */
export function isProxyReset(error: unknown): error is UnansweredError {
  return isReset(error) && error.reason === "proxy";
}

/**
 * True if a new stream can succeed. The caller checks its own signal first, so Canceled means that the
 * peer stops.
 */
export function mayReopen(error: ConveyorError): boolean {
  return isReset(error) || isTransient(error.code) ||
    error.code === Code.Canceled;
}

/** What a stream achieved before it ended. */
export interface EndedStream {
  /** True if it moved the work on, for instance by an ack. */
  readonly progressed: boolean;
  /** True if the peer is known to have been there. */
  readonly answered: boolean;
}

/** Counts the streams that fail in a row. Create it when the first stream opens. */
export class Reopening {
  readonly #policy: Parameters<typeof backoffMs>[0];
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #random: Random;
  #opensMs: number;
  #failures = 0;

  constructor(
    policy = resolveRetryPolicy(),
    clock: Pick<Clock, "monotonicMs"> = systemClock,
    random: Random = systemRandom,
  ) {
    this.#policy = policy;
    this.#clock = clock;
    this.#random = random;
    this.#opensMs = clock.monotonicMs();
  }

  /** True if so many streams have failed in a row that the user should know. */
  get isFailing(): boolean {
    return this.#failures >= streamFailuresUnsaid;
  }

  /** True if the error of the last stream is an alarm: the peer has sent it, or resets do not stop. */
  isWorthSaying(error: unknown): boolean {
    return !isReset(error) || this.isFailing;
  }

  /** Returns the pause before the next stream, in ms. It grows while streams fail, and is never 0. */
  ended({ progressed, answered }: EndedStream): number {
    const nowMs = this.#clock.monotonicMs();
    const worked = progressed ||
      answered && nowMs - this.#opensMs >= streamWorkedMs;
    this.#failures = worked ? 0 : this.#failures + 1;
    const ms = backoffMs(this.#policy, this.#failures || 1, this.#random);
    this.#opensMs = nowMs + ms;
    return ms;
  }
}

/**
 * Yields the answers of `open`, and calls it again after a reset by a proxy. Throws every other error,
 * and the last reset if streams keep failing. `call` returns `options` with the time that is left.
 */
export async function* reopened<O>(
  open: (call: () => CallOptions) => AsyncIterable<O>,
  options: CallOptions = {},
  ended = (): EndedStream => ({ progressed: false, answered: true }),
): AsyncGenerator<O, void, void> {
  // The call checks the other options. That check loads grpc-js, which `once` must not need.
  const { timeoutMs, signal } = requiredObject("options", options);
  timeOption("timeoutMs", timeoutMs, 1);
  const endMs = systemClock.monotonicMs() + (timeoutMs ?? Infinity);
  const call = (): CallOptions =>
    timeoutMs === undefined ? options : {
      ...options,
      timeoutMs: Math.max(1, Math.ceil(endMs - systemClock.monotonicMs())),
    };
  for (const reopening = new Reopening();;) {
    try {
      return yield* open(call);
    } catch (error) {
      if (!isProxyReset(error)) throw error;
      const pauseMs = reopening.ended(ended());
      if (reopening.isFailing) throw error;
      await pause(pauseMs, signal);
    }
  }
}
