// Pure: no I/O, no clock, no randomness.
/** Reads from a failed call whether its service has got too much work. */
import {
  Code,
  type ConveyorError,
  UnansweredError,
} from "../../../base/errors.ts";
import { timedOutShare } from "../../limits.ts";
import type { Call } from "./replica_model.ts";
import type { Blame } from "../../../base/blame.ts";

/** A call that fails earlier was not cut for its length. */
const cutMsMin = 400;

export type Symptom =
  /** The router has stopped waiting. */
  | "timeout"
  /** A proxy or the service has given up, on a call that took longer than the successful calls. */
  | "cut"
  /** The service itself says that it takes no work now. */
  | "busy";

/** `longestMs` is the time of the replica's longest recent call that has passed. */
export function symptomOf(
  error: ConveyorError,
  blame: Blame,
  { records, startMs, endMs }: Call,
  timeoutMs: number,
  longestMs: number,
): Symptom | undefined {
  const { code } = error;
  const ms = endMs - startMs;
  const reason = error instanceof UnansweredError ? error.reason : undefined;
  if (blame === "server") return undefined;
  const isLate = code === Code.DeadlineExceeded;
  if (isLate && ms >= timedOutShare * timeoutMs) return "timeout";
  const isGivenUp = isLate || reason !== undefined ||
    code === Code.Unavailable || code === Code.Canceled;
  const isLong = records > 1 && ms > Math.max(cutMsMin, longestMs);
  if (isGivenUp && isLong) return "cut";
  const isBusy = blame === "quota" || blame === "unavailable";
  return isBusy ? "busy" : undefined;
}
