/** Exit codes of processes, by the conventions of sysexits. */
import { Code, ConveyorError } from "./errors.ts";

export const exitCodes = {
  /** Invalid arguments: a flag, variable or key was refused. */
  usage: 64,
  /** A temporary failure: an address is in use, say. */
  unavailable: 69,
  /** A missing permission. */
  noPermission: 77,
  /** An operator must repair something first: the node, its data directory, or the cluster. */
  configuration: 78,
  /** As a shell reports the signal SIGPIPE. */
  outputClosed: 141,
} as const;

/** The reader of standard output has left, as `head` does. A command then ends without a word. */
export class OutputClosed extends ConveyorError {
  constructor() {
    super(Code.FailedPrecondition, "Nobody reads standard output any more");
  }
}

/**
 * Exit codes: 64 invalid arguments, 69 temporary failure, 77 missing permission, 78 operator
 * needed, else 1.
 */
export function exitCodeFor(error: ConveyorError): number {
  if (error instanceof OutputClosed) return exitCodes.outputClosed;
  switch (error.code) {
    case Code.InvalidArgument:
      return exitCodes.usage;
    case Code.Unavailable:
      return exitCodes.unavailable;
    case Code.PermissionDenied:
      return exitCodes.noPermission;
    // The node was removed, its id belongs to another node, or it has lost data that it had
    // acknowledged.
    case Code.AlreadyExists:
    case Code.FailedPrecondition:
    case Code.DataLoss:
      return exitCodes.configuration;
    default:
      return 1;
  }
}
