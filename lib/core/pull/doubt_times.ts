// Pure: no I/O, no clock, no randomness.
/** Decides when the wait of a doubt is over. */
import { type InDoubtWrite, waitKey } from "./assignment_record.ts";

export interface Progress {
  /** The records in flight, and all that were settled. */
  readonly records: number;
  readonly settled: number;
}

interface Wait {
  readonly dueMs: number;
  /** The settled records when the doubt was first seen. */
  readonly settled: number;
}

export class DoubtTimes {
  #waits: ReadonlyMap<string, Wait> = new Map();

  /**
   * The first doubt whose wait is over. A wait begins when the target takes records again, because a target that
   * hangs has not applied the late write either.
   */
  due(
    doubts: readonly InDoubtWrite[],
    { records, settled }: Progress,
    nowMs: number,
  ): InDoubtWrite | undefined {
    const open = doubts.filter(({ waitMs }) => waitMs !== undefined);
    if (open.length + this.#waits.size === 0) return undefined;
    this.#waits = new Map(open.map((doubt) => {
      const key = waitKey(doubt), wait = this.#waits.get(key);
      const begins = !wait || records > 0 && settled === wait.settled;
      return [key, begins ? { dueMs: nowMs + doubt.waitMs!, settled } : wait];
    }));
    return open.find((doubt) =>
      nowMs >= this.#waits.get(waitKey(doubt))!.dueMs
    );
  }
}
