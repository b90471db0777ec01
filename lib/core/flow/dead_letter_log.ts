/**
 * Logs why records become dead letters or are rejected for good. Each cause is logged at most once a minute. A cause
 * is the pipeline, the stage and the reason. Numbers in a reason are ignored, as they often name the record.
 */
import type { Clock } from "../../base/clock.ts";
import type { FailedRecord } from "./ports.ts";
import type { Log } from "../../base/log.ts";

/**
 * Time between log lines for dead letters with the same cause, and the number of remembered causes.
 */
export const deadLetterLogMs = 60_000;
const deadLetterCausesMax = 1_000;

interface Cause {
  readonly loggedMs: number;
  /** Records with this cause since the last log line. */
  records: number;
}

export class DeadLetterLog {
  readonly #clock: Clock;
  readonly #warn: Log["warn"];
  readonly #causes: Map<string, Cause> = new Map();

  constructor(clock: Clock, warn: Log["warn"]) {
    this.#clock = clock;
    this.#warn = warn;
  }

  /** Logs the cause of a dead letter. */
  note({ pipelineId, stageId, errorCode, errorMessage }: FailedRecord): void {
    const reason = `${errorCode}: ${errorMessage}`.slice(0, 1_000);
    const others = this.#othersOf([pipelineId, stageId, reason]);
    if (others === undefined) return;
    this.#warn(
      "Record became a dead letter",
      {
        pipeline: pipelineId,
        stage: stageId,
        reason,
        ...others > 0 && { othersSinceLastLine: others },
      },
      { kind: "dead_letter", stage: stageId },
    );
  }

  /** Logs why a record is rejected for good. */
  noteRejected(source: string, record: string, reason: string): void {
    const others = this.#othersOf([source, reason]);
    if (others === undefined) return;
    this.#warn(
      "Record rejected for good",
      {
        source,
        record,
        reason,
        ...others > 0 && { othersSinceLastLine: others },
      },
    );
  }

  /**
   * Returns the number of records with this cause since its last log line. Returns undefined if the cause was logged
   * less than a minute ago.
   */
  #othersOf(cause: readonly string[]): number | undefined {
    const name = cause.join("\0").replace(/\d+/g, "");
    const nowMs = this.#clock.monotonicMs();
    const known = this.#causes.get(name);
    if (known !== undefined && nowMs - known.loggedMs < deadLetterLogMs) {
      known.records++;
      return undefined;
    }
    this.#causes.delete(name);
    this.#causes.set(name, { loggedMs: nowMs, records: 0 });
    if (this.#causes.size > deadLetterCausesMax) {
      const [oldest] = this.#causes.keys();
      this.#causes.delete(oldest!);
    }
    return known?.records ?? 0;
  }
}
