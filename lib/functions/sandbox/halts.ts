/** What an exception means for a function or a closure whose records can wait. */
import { blamesRecord, reasonToWait } from "../../base/thrown_errors.ts";
import type { Halt } from "../../core/records/function_answer.ts";

/** Undefined if the error says that the record is bad. The later records then go on. */
export function haltFor(thrown: unknown, message: string): Halt | undefined {
  if (blamesRecord(thrown)) return undefined;
  const reason = reasonToWait(thrown);
  return reason ? { message, waitMs: reason.retryDelayMs ?? 0 } : { message };
}
