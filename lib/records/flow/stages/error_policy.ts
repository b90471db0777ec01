// Pure: no I/O, no clock, no randomness.
/** The whole rule of a stage with `on_error: dead_letter` or `on_error: block`. It reads statuses, and no words. */
import { type Blame, blame } from "../../../base/blame.ts";
import {
  Code,
  type ConveyorError,
  isDroppedByServer,
  isTooLargeForProxy,
  UnansweredError,
} from "../../../base/errors.ts";
import type { StageSettings } from "../../pipeline/types.ts";

/** What the server or the code has said. "away" includes a server that is busy. */
export type FailureCause = "bad record" | "away" | "other";

/** A record that waits uses up no attempt. */
export type RecordFate = "dead letter" | "wait" | "retry";

/** `attempts` includes the one that has just failed. */
export function fateOf(
  cause: FailureCause,
  attempts: number,
  { onError, retry }: Pick<StageSettings, "onError" | "retry">,
): RecordFate {
  if (cause === "bad record") return "dead letter";
  if (cause === "away") return "wait";
  if (onError !== "dead_letter") return "retry";
  return attempts < retry.maxAttempts ? "retry" : "dead letter";
}

/** Reads the status of a failed call. */
export function causeOf(error: ConveyorError): FailureCause {
  const { code, retryDelayMs } = error;
  if (isTooLargeForProxy(error.cause)) return "other";
  if (isDroppedByServer(error)) return "other";
  switch (blameByStatus(error)) {
    case "record":
      return "bad record";
    case "quota":
    case "server":
    case "unavailable":
      return "away";
    case "unable":
    case "either":
      return code === Code.Unauthenticated || retryDelayMs ? "away" : "other";
  }
}

export function blameByStatus(error: ConveyorError): Blame {
  const noAnswer = error instanceof UnansweredError ? error.reason : undefined;
  return blame({ code: error.code, noAnswer });
}
