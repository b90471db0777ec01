/**
 * Reads a source with an address until now. A stream can end early, as when its service stops. So the run pulls again
 * until a stream has brought no new record. What follows such a stream depends on its end:
 *
 *   the source ends it                             the source is read
 *   a proxy resets it                              the next pull, until `--wait` has passed; then as below
 *   silent for `--wait`, and the source answers    a source without an end: a warning, or a failure with `replace`
 *   silent for `--wait`, and it does not answer    a failure
 */
import { RecordView } from "../../../proto/record_view.ts";
import { rawMethod } from "../../../proto/service.ts";
import { sourceService } from "../../../proto/services.ts";
import { systemClock } from "../../base/clock.ts";
import { asConveyorError, Code, hasCode } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { waitOption } from "../../base/option_words.ts";
import { inTime, pause } from "../../base/pause.ts";
import { systemRandom } from "../../base/random.ts";
import { backoffMs } from "../../base/retry.ts";
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import { systemScheduler } from "../../base/scheduler.ts";
import { awaitedAcksIn } from "../../core/flow/admission/sender_window.ts";
import { type Failure, failureOf } from "../../core/flow/failure.ts";
import {
  creditWindowRecords,
  pullBackoffMs,
  pullBackoffMsMax,
  pullWatermarkTimeoutMs,
} from "../../core/limits.ts";
import { PullAttempt, type PullSignals } from "../../core/pull/pull_attempt.ts";
import type { AddressedSource } from "../../core/pull/service_pulls.ts";
import type { PullChannels } from "../../core/pull/source_pull.ts";
import type { StartedRecords } from "../start/start_records.ts";

/** Time between two commits of the offsets of a source with an address. A kill repeats the records of this time. */
const onceCommitMs = 1_000;
/** Silence after which a stream that has brought new records is replaced by the next one. */
export const quietStreamMs = 1_000;
/** A stream without new records may be silent for the time of `--wait`, and at least this long. */
export const silentStreamMsMin = 5_000;

const { pullRecords } = sourceService.methods;
const getWatermark = rawMethod(sourceService.methods.getWatermark);
const view = new RecordView();
const policy = resolveRetryPolicy({
  initialBackoffMs: pullBackoffMs,
  maxBackoffMs: pullBackoffMsMax,
});

export interface AddressEnding {
  readonly waitMs: number;
  /** True if only the source can end the read, because the run would replace a table by a part. */
  readonly needsEnd: boolean;
}

export class AddressToEnd {
  /** True if all records are in the flow. */
  isRead = false;
  /** Describes the first record that the run has rejected for good. */
  skipped: string | undefined;
  readonly #source: AddressedSource;
  readonly #records: StartedRecords;
  readonly #signals: PullSignals;
  readonly #needsEnd: boolean;
  readonly #silenceMs: number;
  #attempt: PullAttempt | undefined;
  #failure: Failure | undefined;
  /** Unlike a failure, it stays while the next stream is open. */
  #silence: Failure | undefined;
  /** True if the run has ended the latest stream, and not the source. */
  #wasCut = false;
  #hasWarnedOfTrickle = false;

  constructor(
    source: AddressedSource,
    records: StartedRecords,
    signals: PullSignals,
    { waitMs, needsEnd }: AddressEnding,
  ) {
    this.#source = source;
    this.#records = records;
    this.#signals = signals;
    this.#needsEnd = needsEnd;
    this.#silenceMs = Math.max(waitMs, silentStreamMsMin);
  }

  get trouble(): Failure | undefined {
    if (this.#attempt?.settled) return undefined;
    return this.#silence ??
      (this.#attempt?.hasLasted ? undefined : this.#failure);
  }

  /** Resolves when all records are settled and the offsets are stored, or after `draining` has aborted. */
  async read(): Promise<void> {
    const { sourceId, url } = this.#source, { draining } = this.#signals;
    const { flow, progress } = this.#records;
    const target = {
      sourceId,
      url,
      partition: undefined,
      consumerId: "conveyor-once",
      inFlightMax: creditWindowRecords,
    };
    const inner = this.#source.channels(0);
    const channels: PullChannels = {
      messageBytesMax: inner.messageBytesMax,
      call: (...call) => inner.call(...call),
      stream: (...call) => this.#stream(inner, ...call),
    };
    const ports = {
      intake: flow,
      channels,
      progress,
      scheduler: systemScheduler,
    };
    let silentSinceMs = systemClock.monotonicMs();
    for (let failures = 0; !draining.aborted;) {
      const attempt = this.#attempt = new PullAttempt(
        target,
        ports,
        this.#signals,
      );
      const ended = attempt.run().then(
        () => undefined,
        (error) => failureOf(asConveyorError(error)),
      );
      const done = ended.then(() => true);
      while (!await inTime(onceCommitMs, done)) {
        await flow.commitOffsets(sourceId);
      }
      const failure = await ended;
      attempt.close();
      await flow.commitOffsets(sourceId);
      this.#attempt = undefined;
      this.#failure = failure;
      this.skipped ??= attempt.skipped;
      if (draining.aborted) return;
      const nowMs = systemClock.monotonicMs();
      if (attempt.settled > 0) failures = 0;
      if (failure || attempt.settled > 0) {
        this.#silence = undefined;
        silentSinceMs = nowMs;
      } else if (!attempt.wasReset && !this.#wasCut) {
        this.#silence = undefined;
        return;
      } else if (this.#wasCut || nowMs - silentSinceMs >= this.#silenceMs) {
        this.#silence = await this.#failureOfSilence(inner);
        if (!this.#silence) return;
      }
      if (failure || attempt.settled === 0) {
        await pause(backoffMs(policy, ++failures, systemRandom), draining);
      }
    }
  }

  /** Warns and returns undefined if the run assumes that the source never ends its stream. */
  async #failureOfSilence(
    channels: PullChannels,
  ): Promise<Failure | undefined> {
    const { sourceId: stage, url } = this.#source;
    const silence = `It has sent no record for ${this.#silenceMs / 1000} s`;
    const reason =
      `${silence}, but keeps its stream open. If it needs more time, raise ${waitOption()}. ` +
      "The service should end the stream if the request has until_now";
    if (this.#needsEnd) return { code: "UNAVAILABLE", message: reason };
    const signal = this.#signals.draining;
    try {
      await channels.call(url, getWatermark, new Uint8Array(0), {
        timeoutMs: pullWatermarkTimeoutMs,
        signal,
      });
    } catch (error) {
      const isAway = hasCode(error, Code.DeadlineExceeded) ||
        hasCode(error, Code.Unavailable);
      if (isAway || signal.aborted) {
        return {
          code: "UNAVAILABLE",
          message: `${silence}, and does not answer other calls`,
        };
      }
    }
    log.warn("Source counts as read", { stage, reason });
  }

  /** Asks the source to end its stream, and ends a stream that is silent. */
  async *#stream(
    inner: PullChannels,
    ...[url, method, request, signal]: Parameters<PullChannels["stream"]>
  ): AsyncGenerator<Uint8Array, void, void> {
    const cut = new AbortController(),
      either = AbortSignal.any([signal, cut.signal]);
    const untilNow = pullRecords.request.encode({
      ...pullRecords.request.decode(request),
      untilNow: true,
    });
    let cancel = (): void => {};
    let wasLate = false;
    const awaitBatch = (leftMs: number): void => {
      wasLate ||= this.#silenceMs - leftMs >= silentStreamMsMin;
      cancel = systemScheduler.after(Math.min(quietStreamMs, leftMs), () => {
        // Only a stream with new records is followed by another one.
        if (this.#attempt?.settled) return cut.abort();
        if (leftMs > quietStreamMs) awaitBatch(leftMs - quietStreamMs);
        else cut.abort();
      });
    };
    awaitBatch(this.#silenceMs);
    this.isRead = this.#wasCut = false;
    try {
      for await (const batch of inner.stream(url, method, untilNow, either)) {
        // An idle source can send batches without records.
        if (view.reset(batch).addBatch().count === 0) {
          if (awaitedAcksIn(batch)) yield batch;
          continue;
        }
        cancel();
        yield batch;
        awaitBatch(this.#silenceMs);
      }
    } catch (error) {
      if (!cut.signal.aborted) throw error;
    } finally {
      cancel();
    }
    this.isRead = true;
    this.#wasCut = cut.signal.aborted;
    if (wasLate && this.#wasCut && this.#attempt?.settled) {
      this.#warnOfTrickle();
    }
  }

  /** Rare records without an end look like the pages of a slow query, so only the user can decide. */
  #warnOfTrickle(): void {
    if (this.#hasWarnedOfTrickle || this.#needsEnd) return;
    this.#hasWarnedOfTrickle = true;
    log.warn("Source keeps the run going", {
      stage: this.#source.sourceId,
      reason:
        `It sends records between long pauses. If it never ends its stream, set ${waitOption()} below these pauses`,
    });
  }
}
