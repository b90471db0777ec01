/** A time at which a source starts: in the option `since`, and in `offsets reset`. */
import { readTimestamp } from "../../../../proto/time_text.ts";
import { msOf } from "../../../base/wire_time.ts";

export const startTimeRule = 'must be a time such as "2026-01-31T08:00:00Z"';

/** Undefined if the value breaks `startTimeRule`. */
export function startMsOf(value: unknown): number | undefined {
  return typeof value === "string" ? msOf(readTimestamp(value)) : undefined;
}

/** Asks a source where its records from a time on begin. */
export interface TimeQuestion {
  /** The time in UTC, with all its digits. */
  readonly time: string;
  /** The first whole millisecond that is not before it. */
  readonly ms: number;
  /** The last cursors, by partition. A source may need them to keep its idempotency keys. */
  readonly stored: { readonly [partition: number]: string | undefined };
}

export interface TimeAnswer {
  /** For each partition, the cursor before its first record at or after the time, or else that of its end. */
  readonly cursors: readonly string[];
  readonly warning?: string | undefined;
}
