// Pure: no I/O, no clock, no randomness.
/** Reads from a failed call whether its service has got too much work. */
import {
  Code,
  type ConveyorError,
  isTooLargeForProxy,
  UnansweredError,
} from "../../../base/errors.ts";
import { timedOutShare } from "../../limits.ts";
import { cutMsMin } from "./limits.ts";
import type { Call } from "./replica_model.ts";

export type Symptom =
  /** The router has stopped waiting. */
  | "timeout"
  /** A proxy or the service has given up, on a call that took longer than the successful calls. */
  | "cut"
  /** The service itself says that it takes no work now. */
  | "busy";

/** How the libraries of gRPC refuse a large message. Their code is that of a quota. */
const tooLarge =
  /larger than max|exceeds (the )?maximum|message.* too (large|big)/i;

/** True if the words of a refusal suggest a quota. They only make a stage more patient. */
export function namesQuota({ message }: ConveyorError): boolean {
  return /quota|rate.?limit|throttl|too many requests|(per|a) min|\b429\b/i
    .test(message);
}

/** `longestMs` is the time of the replica's longest recent call that has passed. */
export function symptomOf(
  error: ConveyorError,
  { records, startMs, endMs }: Call,
  timeoutMs: number,
  longestMs: number,
): Symptom | undefined {
  const { code, message } = error, ms = endMs - startMs;
  const reason = error instanceof UnansweredError ? error.reason : undefined;
  if (reason === "unsent" || reason === "refused") return undefined;
  const isLate = code === Code.DeadlineExceeded;
  if (isLate && ms >= timedOutShare * timeoutMs) return "timeout";
  const isGivenUp = isLate || reason !== undefined ||
    code === Code.Unavailable || code === Code.Canceled;
  const isLong = records > 1 && ms > Math.max(cutMsMin, longestMs);
  if (isGivenUp && isLong) return "cut";
  if (reason === "lost") return undefined;
  const isBusy = code === Code.Unavailable ||
    code === Code.ResourceExhausted && !isTooLargeForProxy(error.cause) &&
      !tooLarge.test(message);
  return isBusy ? "busy" : undefined;
}
