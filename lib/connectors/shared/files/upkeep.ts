/** Runs a sink's work on its earlier files in the background. No write waits for it, and it takes a tenth of the time at most. */
import { abortable } from "../../../base/abortable.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import type { StageContext } from "../contract/contract.ts";
import { isOutage } from "../sink/unknown_fault.ts";
import { mergeCloseMs, mergeRetryMsMax } from "./limits.ts";

/** The pause before a sink rewrites or joins files. It is also this many times as long as that work last took. */
const upkeepPauseMs = 1_000;
const upkeepPauseFactor = 9;

export class Upkeep {
  /** What the work does, for messages: "rewrite its earlier files". */
  readonly #purpose: string;
  readonly #work: (signal: AbortSignal) => Promise<void>;
  readonly #stage: StageContext;
  readonly #timeUp = new AbortController();
  #pauseMs = upkeepPauseMs;
  #cancelTimer: (() => void) | undefined;
  #running: Promise<unknown> = Promise.resolve();
  #isWanted = false;
  #isBusy = false;
  /** True if the work runs only in `finish` and `close`. */
  #isAtEnd: boolean;

  constructor(
    purpose: string,
    work: (signal: AbortSignal) => Promise<void>,
    stage: StageContext,
    isAtEnd = false,
  ) {
    this.#isAtEnd = isAtEnd;
    this.#purpose = purpose;
    this.#work = work;
    this.#stage = stage;
  }

  /** Aborts when the sink has closed. */
  get signal(): AbortSignal {
    return this.#timeUp.signal;
  }

  /** The work runs after a pause. */
  request(): void {
    this.#isWanted = true;
    if (this.#cancelTimer || this.#isBusy || this.#isAtEnd) return;
    this.#cancelTimer = systemScheduler.after(this.#pauseMs, () => {
      this.#run().catch((error) => this.#warn(error));
    });
  }

  /** Does the work now. Rejects if it fails, or if a server is away for `waitMs`. */
  async finish(waitMs: number): Promise<void> {
    await despiteOutage(waitMs, () => this.#run()).catch((error) => {
      throw new ConveyorError(
        isOutage(error) ? Code.Unavailable : Code.FailedPrecondition,
        `Stage ${
          quote(this.#stage.stageId)
        } has stored all records, but cannot ${this.#purpose}: ${
          messageOf(error)
        }. The next run tries again`,
      );
    });
  }

  /** Does the work that is left, as far as the time allows. The next start does the rest. */
  async close(): Promise<void> {
    this.#isAtEnd = true;
    const stop = () => this.#timeUp.abort(new Error("the stage has stopped"));
    const cancel = systemScheduler.after(mergeCloseMs, stop);
    const last = this.#isWanted ? this.#run() : this.#running;
    await abortable(last, this.signal).catch((error) => this.#warn(error));
    cancel();
    stop();
  }

  #run(): Promise<void> {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const run = this.#running.then(async () => {
      const startMs = systemClock.monotonicMs();
      [this.#isWanted, this.#isBusy] = [false, true];
      try {
        await this.#work(this.signal);
        const tookMs = systemClock.monotonicMs() - startMs;
        this.#pauseMs = Math.max(upkeepPauseMs, upkeepPauseFactor * tookMs);
      } catch (error) {
        this.#isWanted = true;
        this.#pauseMs = Math.min(2 * this.#pauseMs, mergeRetryMsMax);
        throw error;
      } finally {
        this.#isBusy = false;
        if (this.#isWanted) this.request();
      }
    });
    this.#running = run.catch(() => {});
    return run;
  }

  #warn(error: unknown): void {
    this.#stage.log.warn(`Sink cannot ${this.#purpose} yet`, {
      error: messageOf(error),
    });
  }
}

/** Repeats the work while its server is away, for `waitMs` at most. */
export async function despiteOutage<T>(
  waitMs: number,
  work: () => Promise<T>,
): Promise<T> {
  for (let endMs: number | undefined;; await pause(upkeepPauseMs)) {
    try {
      return await work();
    } catch (error) {
      endMs ??= systemClock.monotonicMs() + waitMs;
      if (!isOutage(error) || systemClock.monotonicMs() >= endMs) throw error;
    }
  }
}
