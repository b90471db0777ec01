// Pure: no I/O, no clock, no randomness.
/**
 * Decides what becomes of a failed record. This is the table "Who is at fault" of the manual. It reads statuses, and
 * no words, because a record may become a dead letter only if its server or its code has said so.
 */
import { type Blame, blame } from "../../../base/blame.ts";
import {
  type ConveyorError,
  isDroppedByServer,
  isTooLargeForProxy,
  UnansweredError,
} from "../../../base/errors.ts";
import type { StageSettings } from "../../topology/types.ts";

/** What the server or the code has said. */
export type FailureCause =
  | "bad record"
  /** No outage can explain the failure: a lookup has found no row, or a function without `hosts` has failed. */
  | "no outage"
  /** The server is away or busy. */
  | "away"
  | "other";

/** A record that waits uses up no attempt. */
export type RecordFate = "dead letter" | "wait" | "retry";

/** `attempts` includes the one that has just failed. */
export function fateOf(
  cause: FailureCause,
  attempts: number,
  stage: Pick<StageSettings, "onError" | "retry" | "stopsAtFailure">,
): RecordFate {
  if (cause === "away") return "wait";
  if (stage.stopsAtFailure) return "retry";
  if (cause === "bad record") return "dead letter";
  const onError = stage.onError ??
    (cause === "no outage" ? "dead_letter" : "block");
  if (onError === "block") return "retry";
  return attempts < stage.retry.maxAttempts ? "retry" : "dead letter";
}

/** Reads the status of a failed call. */
export function causeOf(error: ConveyorError): FailureCause {
  if (isTooLargeForProxy(error.cause)) return "other";
  if (isDroppedByServer(error)) return "other";
  switch (blameByStatus(error)) {
    case "record":
      return "bad record";
    case "quota":
    case "server":
    case "unavailable":
      return "away";
    case "either":
      return error.retryDelayMs ? "away" : "other";
  }
}

export function blameByStatus(error: ConveyorError): Blame {
  const noAnswer = error instanceof UnansweredError ? error.reason : undefined;
  return blame({ code: error.code, noAnswer });
}
