// Pure: no I/O, no clock, no randomness.
/**
 * Decides which error a dead letter has after a replay that failed. Take a record that a sink has refused:
 *
 *   INVALID_ARGUMENT: no total    the first error
 *   UNAVAILABLE: sink is down     says less about the record, so "no total" stays
 *   UNKNOWN: price is undefined   replaces it, and "no total" stays as `firstError`
 */
import { blame } from "../../base/blame.ts";
import { isUnrouted } from "../../base/released_texts.ts";
import { codeNamed } from "./failure.ts";
import type { FailedRecord } from "./ports.ts";

type Errors = Pick<FailedRecord, "errorCode" | "errorMessage" | "firstError">;

/** Where and why a record has failed. */
export type LetterCause = Errors & Pick<FailedRecord, "stageId" | "lineage">;

export function errorsAfterReplay(
  before: LetterCause,
  now: LetterCause,
): Errors {
  const isSamePlace = before.stageId === now.stageId &&
    before.lineage === now.lineage &&
    !isUnrouted(before.errorMessage) && !isUnrouted(now.errorMessage);
  const { errorCode, errorMessage } =
    isSamePlace && weightOf(now) < weightOf(before) ? before : now;
  const firstError = before.firstError ?? textOf(before);
  const errors = { errorCode, errorMessage };
  // The store cuts a long message.
  const isFirst = textOf(errors).startsWith(firstError.replace(/…$/, ""));
  return isFirst ? errors : { ...errors, firstError };
}

/** How much an error says about its record. An exception can be about it, and an outage is not. */
function weightOf({ errorCode }: Errors): number {
  const blamed = blame({ code: codeNamed(errorCode) });
  return blamed === "record" || blamed === "either" ? 1 : 0;
}

function textOf({ errorCode, errorMessage }: Errors): string {
  return `${errorCode}: ${errorMessage}`;
}
