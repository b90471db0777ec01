// Pure: no I/O, no clock, no randomness.
/** Reads the failure of a call that a sidecar or another router was to pass on to a stage. */
import {
  Code,
  type ConveyorError,
  type NoAnswer,
  reasonIn,
  UnansweredError,
} from "../base/errors.ts";
import { isUnsent } from "../base/gateway.ts";

/**
 * Why the stage has not answered. UNAVAILABLE comes from a process that stops, or from the proxy of a mesh in front of
 * it. That is an outage, whereas a lost connection can be the fault of a record.
 */
export function noAnswerOfHop(error: ConveyorError): NoAnswer {
  if (error instanceof UnansweredError) return error.reason;
  if (error.code !== Code.Unavailable) return "lost";
  return isUnsent(reasonIn(error)) ? "unsent" : "proxy";
}
