/** Whose fault a status code shows. */
import { Code } from "./errors.ts";

/**
 * The cause of a failed call. `either`: the results of other records show which of the two it is.
 */
export type Blame = "record" | "service" | "either";

/** The cause of a call that failed with `code`, as far as the code shows it. */
export function blame(code: Code): Blame {
  switch (code) {
    case Code.InvalidArgument:
    case Code.OutOfRange:
    case Code.DataLoss:
      return "record";
    case Code.Internal:
    case Code.Unknown:
    case Code.AlreadyExists:
      return "either";
    case Code.Canceled:
    case Code.DeadlineExceeded:
    case Code.NotFound:
    case Code.PermissionDenied:
    case Code.ResourceExhausted:
    case Code.FailedPrecondition:
    case Code.Aborted:
    case Code.Unimplemented:
    case Code.Unavailable:
    case Code.Unauthenticated:
      return "service";
    default:
      return code satisfies never;
  }
}
