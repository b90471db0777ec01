// Pure: no I/O, no clock, no randomness.
/**
 * Decides whether a failed record becomes a dead letter. It does if the record is at fault, and not its service. A
 * status code is not enough to know this. The router first sends smaller batches until one record fails alone. Then it
 * sends another record to the same instance. If that record passes and the first one fails again, the first record is
 * at fault. So an outage never turns all records into dead letters, and one bad record never stops a stage.
 */
import type { Blame } from "../../../base/blame.ts";
import { givenUpInARowMax } from "../../limits.ts";

/** What is known about a record that failed alone, or about several that failed while others passed. */
export interface Evidence {
  readonly hint: Blame;
  /** Failed attempts, including this one, and their limit. */
  readonly attempts: number;
  readonly attemptsMax: number;
  /** True if another record passed at the same instance between this failure and the previous one. */
  readonly isProven: boolean;
  /** A record that can be sent as a test: the first one with another key, or the next one with the same key. */
  readonly others: "another key" | "successor" | "none";
  /** Records that wait in the stage, including this one. */
  readonly waiting: number;
  /** Dead letters without proof since the last success. */
  readonly unproven: number;
}

/** What to do with a failed record. */
export type Verdict =
  /** Retry after a pause. */
  | "again"
  /** Test whether another record passes at the same instance. */
  | "test"
  | "dead letter"
  /** Treat the service as unavailable. All records wait. */
  | "wait";

/** Decides what to do with a failed record. */
export function judge(evidence: Evidence): Verdict {
  const { hint, attempts, attemptsMax, others, waiting, unproven } = evidence;
  const isLast = attempts >= attemptsMax;
  if (isLast && (hint === "record" || evidence.isProven)) return "dead letter";
  if (hint === "record") return "again";
  // The proof needs one more attempt of the record afterwards, so the test comes before the last attempt.
  if (others === "another key" && attempts >= attemptsMax - 1) return "test";
  if (!isLast) return "again";
  if (others === "successor") return "test";
  // If the service reports that it cannot work, these few records can wait for it.
  return hint === "either" && waiting + unproven <= givenUpInARowMax
    ? "dead letter"
    : "wait";
}
