/** Reads all partitions of a source until now. A partition that fails starts again at its stored cursor. */
import { asConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { systemRandom } from "../../base/random.ts";
import { backoffMs } from "../../base/retry.ts";
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import { type Failure, failureOf } from "../../core/flow/failure.ts";
import { resolveFlowOptions } from "../../core/flow/flow_options.ts";
import { pullBackoffMs, pullBackoffMsMax } from "../../core/limits.ts";
import { LocalAttempt } from "../../core/pull/local_attempt.ts";
import type { LocalSource } from "../../core/pull/local_source.ts";
import type { PullSignals } from "../../core/pull/pull_attempt.ts";
import { onceQuickLookMs } from "./limits.ts";
import type { StartedRecords } from "../start/start_records.ts";
import { isLasting } from "./stall.ts";

const { bounds, creditWindowRecords } = resolveFlowOptions();
const policy = resolveRetryPolicy({
  initialBackoffMs: pullBackoffMs,
  maxBackoffMs: pullBackoffMsMax,
});

interface Partition {
  attempt?: LocalAttempt | undefined;
  failure?: Failure;
}

export class SourceToEnd {
  readonly #source: LocalSource;
  readonly #records: StartedRecords;
  readonly #signals: PullSignals;
  /** Undefined until the source has said how many it has. */
  #partitions: readonly Partition[] | undefined;

  constructor(
    source: LocalSource,
    records: StartedRecords,
    signals: PullSignals,
  ) {
    this.#source = source;
    this.#records = records;
    this.#signals = signals;
  }

  /** True if all records are in the flow. */
  get isRead(): boolean {
    return this.#partitions?.every(({ attempt }) => attempt?.hasReachedEnd) ??
      false;
  }

  get trouble(): Failure | undefined {
    const { trouble } = this.#source;
    if (!this.#partitions) return trouble && failureOf(trouble);
    return this.#partitions.find(({ attempt, failure }) =>
      failure && !attempt?.hasReceived
    )?.failure;
  }

  /** Resolves when all records are settled and the cursors are stored, or after `draining` has aborted. */
  async read(): Promise<void> {
    const { draining } = this.#signals;
    while (this.#source.partitions === 0 && !draining.aborted) {
      await pause(onceQuickLookMs, draining);
    }
    const length = Number(this.#source.partitions);
    this.#partitions = Array.from({ length }, () => ({}));
    await Promise.all(this.#partitions.map((each, at) => this.#read(each, at)));
  }

  async #read(state: Partition, partition: number): Promise<void> {
    const { draining } = this.#signals;
    for (let failures = 1; !draining.aborted; failures++) {
      const attempt = state.attempt = this.#attempt(partition);
      try {
        await attempt.run();
        if (attempt.hasReachedEnd) return;
      } catch (error) {
        if (!draining.aborted) this.#failed(state, error);
      } finally {
        attempt.close();
      }
      state.attempt = undefined;
      if (attempt.settled > 0) failures = 1;
      await pause(backoffMs(policy, failures, systemRandom), draining);
    }
  }

  #attempt(partition: number): LocalAttempt {
    const source = this.#source, { sourceId, url } = source;
    const { flow, state } = this.#records;
    const offset = () =>
      Promise.resolve(state.position(sourceId, partition)?.offset);
    const inFlightMax = creditWindowRecords;
    return new LocalAttempt(
      { sourceId, partition, url, consumerId: "", inFlightMax },
      { source, bounds, offset, until: "now" },
      flow,
      this.#signals,
    );
  }

  /** A lasting failure ends the run in a moment, and is printed then. */
  #failed(state: Partition, error: unknown): void {
    const failure = failureOf(asConveyorError(error));
    const { message: reason } = failure, { sourceId: stage } = this.#source;
    const isKnown = this.#partitions!.some((each) =>
      each.failure?.message === reason
    );
    state.failure = failure;
    if (!isKnown && !isLasting(failure)) {
      log.warn("Source waits", { stage, reason });
    }
  }
}
