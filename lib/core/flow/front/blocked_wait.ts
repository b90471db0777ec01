// Pure: no I/O, no clock, no randomness.
/**
 * Decides when a run without an operator gives up at a blocked record. A target that throws for some seconds looks
 * like a bad record, so the record gets that time, and then one last attempt.
 */
import { quote } from "../../../base/errors.ts";
import type { HeldRecord } from "../stages/held_record.ts";
import type { StageReport } from "./flow_report.ts";

export interface BlockedStage {
  readonly stageId: string;
  readonly record: HeldRecord;
}

/** By stage id. */
type Reports = ReadonlyMap<string, Pick<StageReport, "blocked">>;

export class BlockedWait {
  readonly #waitMs: number;
  /** The record whose time is over, and its failed attempts until then. */
  #overdue: Pick<HeldRecord, "name" | "attempts"> | undefined;

  constructor(waitMs: number) {
    this.#waitMs = waitMs;
  }

  /** Returns the stage whose record has failed its last attempt. */
  observe(reports: Reports): BlockedStage | undefined {
    const blocked = longestBlocked(reports);
    if (!blocked || blocked.record.failingMs < this.#waitMs) return undefined;
    const { name, attempts } = blocked.record;
    if (this.#overdue?.name === name) {
      return attempts > this.#overdue.attempts ? blocked : undefined;
    }
    this.#overdue = { name, attempts };
    blocked.record.retryNow();
  }
}

export function longestBlocked(reports: Reports): BlockedStage | undefined {
  return [...reports]
    .flatMap(([stageId, { blocked }]) =>
      blocked ? [{ stageId, record: blocked }] : []
    )
    .sort((a, b) => b.record.failingMs - a.record.failingMs)[0];
}

export function blockedText({ stageId, record }: BlockedStage): string {
  const { label, attempts, failure } = record;
  return `stage ${
    quote(stageId)
  } holds ${label}, which has failed ${attempts} times: ${failure.message}`;
}
