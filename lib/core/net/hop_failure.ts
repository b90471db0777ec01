/** Reads the failure of a call that a sidecar or another router was to pass on to a stage. */
import {
  Code,
  type ConveyorError,
  type NoAnswer,
  UnansweredError,
} from "../../base/errors.ts";
import { asOversized } from "./runtime/oversized.ts";

/** The codes with which that process, its proxy, or another program at its address turns a call away. */
const refusals = [
  Code.FailedPrecondition,
  Code.InvalidArgument,
  Code.NotFound,
  Code.PermissionDenied,
  Code.ResourceExhausted,
  Code.Unauthenticated,
  Code.Unimplemented,
];

/**
 * Why the stage has not answered. Only "lost" can be the fault of a record. UNAVAILABLE comes from a process that stops,
 * or from a mesh. The call may have run then, because the text of a mesh describes only the last of its own attempts.
 */
export function noAnswerOfHop(error: ConveyorError): NoAnswer {
  if (error instanceof UnansweredError) return error.reason;
  if (error.code === Code.Unavailable) return "proxy";
  const isOversized = asOversized(error) !== error;
  return refusals.includes(error.code) && !isOversized ? "unsent" : "lost";
}
