/**
 * Reads a source with an address until now. A stream can end early, as when its service stops. So the run pulls again
 * until a stream has brought no new record.
 */
import { RecordView } from "../../proto/record_view.ts";
import { sourceService } from "../../proto/services.ts";
import { asConveyorError } from "../base/errors.ts";
import { log } from "../base/log.ts";
import { inTime, pause } from "../base/pause.ts";
import { systemRandom } from "../base/random.ts";
import { backoffMs, resolveRetryPolicy } from "../base/retry.ts";
import { systemScheduler } from "../base/scheduler.ts";
import { type Failure, failureOf } from "../records/flow/failure.ts";
import {
  creditWindowRecords,
  pullBackoffMs,
  pullBackoffMsMax,
} from "../records/limits.ts";
import { PullAttempt, type PullSignals } from "../records/pull/pull_attempt.ts";
import type { AddressedSource } from "../records/pull/service_pulls.ts";
import type { PullChannels } from "../records/pull/source_pull.ts";
import { emptyStreamMs, quietStreamMs } from "../hosting/addresses/limits.ts";
import type { StartedRecords } from "../router/start_records.ts";
import { onceCommitMs } from "./limits.ts";

const { pullRecords } = sourceService.methods;
const view = new RecordView();
const policy = resolveRetryPolicy({
  initialBackoffMs: pullBackoffMs,
  maxBackoffMs: pullBackoffMsMax,
});
const staysOpen =
  "It sends no records, but keeps its stream open. The service should end the stream if the request has until_now";

export class AddressToEnd {
  /** True if all records are in the flow. */
  isRead = false;
  readonly #source: AddressedSource;
  readonly #records: StartedRecords;
  readonly #signals: PullSignals;
  readonly #needsEnd: boolean;
  #attempt: PullAttempt | undefined;
  #failure: Failure | undefined;
  /** True if the run has ended the latest stream, and not the source. */
  #wasCut = false;

  /** With `needsEnd`, silence does not count as the end, because the run would replace a table by a part. */
  constructor(
    source: AddressedSource,
    records: StartedRecords,
    signals: PullSignals,
    needsEnd: boolean,
  ) {
    this.#source = source;
    this.#records = records;
    this.#signals = signals;
    this.#needsEnd = needsEnd;
  }

  get trouble(): Failure | undefined {
    return this.#attempt?.settled ? undefined : this.#failure;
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
      if (draining.aborted) return;
      if (attempt.settled > 0) failures = 0;
      if (failure) {
        await pause(backoffMs(policy, ++failures, systemRandom), draining);
      } else if (attempt.settled === 0 && this.#wasCut && this.#needsEnd) {
        this.#failure = { code: "UNAVAILABLE", message: staysOpen };
      } else if (attempt.settled === 0) {
        if (this.#wasCut) {
          log.warn("Source counts as read", {
            stage: sourceId,
            reason: staysOpen,
          });
        }
        return;
      }
    }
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
    let cancel = systemScheduler.after(emptyStreamMs, () => cut.abort());
    this.isRead = false;
    try {
      for await (const batch of inner.stream(url, method, untilNow, either)) {
        // An idle source can send batches without records.
        if (view.reset(batch).addBatch().count === 0) continue;
        cancel();
        yield batch;
        cancel = systemScheduler.after(quietStreamMs, () => {
          // Only a stream with new records is followed by another one.
          if (this.#attempt?.settled) return cut.abort();
          const restMs = emptyStreamMs - quietStreamMs;
          cancel = systemScheduler.after(restMs, () => cut.abort());
        });
      }
    } catch (error) {
      if (!cut.signal.aborted) throw error;
    } finally {
      cancel();
    }
    this.isRead = true;
    this.#wasCut = cut.signal.aborted;
  }
}
