/**
 * One replay, which goes on without its caller. It counts each dead letter once. Take a job of 120:
 *
 *   64 are settled, and the caller leaves     settled 64, open 56
 *   a second job finds the 56                 the second job ends with in_use 56
 *   the sink confirms the rest                settled 120, open 0, and the job ends
 */
import type { MessageInit } from "../../../proto/codec.ts";
import {
  type ReplayJob as JobMessage,
  type ReplayResult,
  ReplayStatus,
} from "../../../proto/messages/dead_letters.ts";
import { systemClock } from "../../base/clock.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { timestampOf } from "../../base/wire_time.ts";
import { codeName } from "../../core/flow/failure.ts";

export type Result = MessageInit<ReplayResult>;

/** Replays some dead letters of one router. It starts no further ones after the signal. */
export type ReplayRun = (signal: AbortSignal) => AsyncIterable<Result>;

export interface JobStart {
  readonly replayId: string;
  readonly pipelineIds: readonly string[];
  readonly author: string;
  /** The number of dead letters that it has selected. */
  readonly total: number;
  /** They run side by side. */
  readonly runs: readonly ReplayRun[];
  /** True if the caller reads `results`. */
  readonly isFollowed: boolean;
  readonly onEnd: (job: JobMessage) => void;
}

export class ReplayCounts {
  settled = 0;
  failed = 0;
  inUse = 0;

  add({ status, isInUse }: Result): void {
    if (status === ReplayStatus.Settled) this.settled++;
    else if (isInUse) this.inUse++;
    else if (status !== ReplayStatus.NotFound) this.failed++;
  }
}

export class ReplayJob {
  readonly #start: Omit<JobStart, "runs">;
  readonly #started = timestampOf(systemClock.nowMs());
  readonly #counts = new ReplayCounts();
  readonly #stopping = new AbortController();
  readonly #over = Promise.withResolvers<void>();
  /** Resolves at the end. Never rejects. */
  readonly ended: Promise<void> = this.#over.promise;
  #endMs: number | undefined;
  #errorMessage = "";
  #stopReason: ConveyorError | undefined;
  /** Undefined if no caller reads them. */
  #unread: Result[] | undefined;
  #wake: (() => void) | undefined;

  constructor({ runs, ...start }: JobStart) {
    this.#start = start;
    this.#unread = start.isFollowed ? [] : undefined;
    void Promise.all(runs.map((run) => this.#run(run))).then(() => this.end());
  }

  get isRunning(): boolean {
    return this.#endMs === undefined;
  }

  get progress(): JobMessage {
    const { replayId, pipelineIds, author, total } = this.#start;
    const { settled, failed, inUse } = this.#counts;
    // Without a stop, a dead letter that has no result at the end was deleted by another call.
    const isWhole = !this.isRunning && this.#stopReason === undefined;
    const open = isWhole ? 0 : Math.max(0, total - settled - failed - inUse);
    return {
      replayId,
      pipelineIds: [...pipelineIds],
      author,
      started: this.#started,
      ended: this.#endMs === undefined ? undefined : timestampOf(this.#endMs),
      settled: BigInt(settled),
      failed: BigInt(failed),
      inUse: BigInt(inUse),
      open: BigInt(open),
      errorMessage: this.#errorMessage,
      stopReason: this.#stopReason?.message ?? "",
    };
  }

  /** Yields each result until the end, or until the caller leaves. Throws what has stopped the job. */
  async *results(signal: AbortSignal): AsyncGenerator<Result, void, void> {
    const wake = (): void => this.#wake?.();
    signal.addEventListener("abort", wake);
    try {
      while (!signal.aborted) {
        if (this.#unread!.length > 0) yield* this.#unread!.splice(0);
        else if (!this.isRunning) break;
        else await new Promise<void>((resolve) => this.#wake = resolve);
      }
      if (this.#stopReason) throw this.#stopReason;
    } finally {
      signal.removeEventListener("abort", wake);
      this.#unread = undefined;
    }
  }

  /** Starts no further dead letters. */
  stop(reason: ConveyorError): void {
    if (!this.isRunning) return;
    this.#stopReason ??= reason;
    this.#stopping.abort();
  }

  /** Counts no further results. Idempotent. */
  end(): void {
    if (!this.isRunning) return;
    this.#endMs = systemClock.nowMs();
    this.#start.onEnd(this.progress);
    this.#over.resolve();
    this.#wake?.();
  }

  /** The failure of one router does not stop the runs at the others. */
  async #run(run: ReplayRun): Promise<void> {
    try {
      for await (const result of run(this.#stopping.signal)) {
        if (!this.isRunning) return;
        this.#note(result);
      }
    } catch (error) {
      if (this.isRunning) this.#stopReason ??= asConveyorError(error);
    }
  }

  #note(result: Result): void {
    const { status, errorCode, errorMessage = "" } = result;
    // A router that stops refuses all further dead letters, although none of them has failed.
    const isStopping = status === ReplayStatus.Refused &&
      errorCode === codeName(Code.Unavailable);
    if (isStopping) {
      return this.stop(new ConveyorError(Code.Unavailable, errorMessage));
    }
    this.#counts.add(result);
    if (this.#counts.failed > 0) this.#errorMessage ||= errorMessage;
    this.#unread?.push(result);
    this.#wake?.();
  }
}
