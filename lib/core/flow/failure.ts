// Pure: no I/O, no clock, no randomness.
/** Describes failures for dead letters and reports, with the name of a gRPC status code. */
import { advice } from "../../base/advice.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  UnansweredError,
} from "../../base/errors.ts";
import { InvariantViolation } from "../../base/invariant.ts";
import type { Problem } from "../../base/problem.ts";
import { letters } from "../../base/released_texts.ts";
import { holderIn } from "../net/service_header.ts";
import type { Related } from "../../../proto/messages/common.ts";
import { mergedRelated, relatedNames } from "../../base/related.ts";

/** Why a record or a call failed. */
export interface Failure {
  /** Name of a gRPC status code, as DeadLetter.error_code has it. */
  readonly code: string;
  readonly message: string;
  /** The sidecars and services that belong to the message. */
  readonly related?: readonly Related[];
  readonly problem?: Problem;
  /** The next step of its problem, if the message has none. */
  readonly nextStep?: string;
  /** True if the service breaks the contract, or another one has its address. The records wait under every policy. */
  readonly isSetupFault?: boolean;
  /** True if the connection was lost during the call, as it is if a record crashes its service. */
  readonly isLost?: boolean;
}

const codeNames: Readonly<Record<Code, string>> = {
  [Code.Canceled]: "CANCELLED",
  [Code.Unknown]: "UNKNOWN",
  [Code.InvalidArgument]: "INVALID_ARGUMENT",
  [Code.DeadlineExceeded]: "DEADLINE_EXCEEDED",
  [Code.NotFound]: "NOT_FOUND",
  [Code.AlreadyExists]: "ALREADY_EXISTS",
  [Code.PermissionDenied]: "PERMISSION_DENIED",
  [Code.ResourceExhausted]: "RESOURCE_EXHAUSTED",
  [Code.FailedPrecondition]: "FAILED_PRECONDITION",
  [Code.Aborted]: "ABORTED",
  [Code.OutOfRange]: "OUT_OF_RANGE",
  [Code.Unimplemented]: "UNIMPLEMENTED",
  [Code.Internal]: "INTERNAL",
  [Code.Unavailable]: "UNAVAILABLE",
  [Code.DataLoss]: "DATA_LOSS",
  [Code.Unauthenticated]: "UNAUTHENTICATED",
};

/** The gRPC name of a code, as in DeadLetter.error_code. */
export function codeName(code: Code): string {
  return codeNames[code];
}

/** Undefined if no code has this gRPC name. */
export function codeNamed(name: string): Code | undefined {
  const found = Object.entries(codeNames).find(([, each]) => each === name);
  return found && Number(found[0]);
}

/** Describes an error as a failure. */
export function failureOf(error: ConveyorError): Failure {
  const related = mergedRelated(relatedTo(error));
  const failure = {
    code: codeNames[error.code],
    message: error.message,
    ...related.length > 0 && { related },
    ...isRefusedConnection(error) && { nextStep: advice.refused.text },
    ...holderIn(error) && { isSetupFault: true },
    ...error instanceof UnansweredError && error.reason === "lost" &&
      { isLost: true },
  };
  const problem = [error, error.cause].map((each) => Object(each).problem)
    .find((each) => each?.kind);
  return problem ? { ...failure, problem } : failure;
}

/** A sidecar passes on the trailer that names the holder of an address. */
function relatedTo(error: ConveyorError): readonly Related[] {
  const holder = holderIn(error);
  return [
    ...error.related,
    ...error.cause instanceof ConveyorError ? relatedTo(error.cause) : [],
    ...holder ? [relatedNames("service", [holder])] : [],
  ];
}

/** The answer of a service does not count, because it can have the same phrase about another address. */
function isRefusedConnection(error: ConveyorError): boolean {
  return error instanceof UnansweredError &&
    advice.refused.phrases.some((phrase) => phrase.test(error.message));
}

/** The error for a pushed batch that the memory limit leaves no room for. */
export function tooManyWait(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Cannot accept records: too many wait for room. Send them again later",
  );
}

/** The error for a request that arrives while the router stops. `what` names the request. */
export function stopping(what: string): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Cannot ${what}: the router is stopping`,
  );
}

/** The failure of a record that no stage takes. */
export const noRoute: Failure = { code: "NOT_FOUND", message: letters.noRoute };

/** The failure of a record on which a condition fails. Other edges have taken it to the stages `sentTo`. */
export function conditionFailure(
  reason: string,
  sentTo: readonly string[],
): Failure {
  const stages = sentTo.map((id) => `"${id}"`).join(", ");
  const others = stages && `. On other edges, the record went to ${stages}`;
  return {
    code: "INVALID_ARGUMENT",
    message: letters.undecided + reason + others,
  };
}

/** The failure of a sink that answers PENDING. The router always sends `require_ack`, and never calls Flush. */
export const answeredPending: Failure = {
  code: "FAILED_PRECONDITION",
  message:
    "the sink answered PENDING, which is no ack. Let it store the records before it answers SUCCESS",
  isSetupFault: true,
};

/** The failure of a miss with `on_miss: error`. A miss is an answer, so it proves that the lookup works. */
export const nothingFound: Failure = {
  code: "NOT_FOUND",
  message: "the lookup found nothing for the record",
};

/**
 * Turns an error from reading an answer into one for the stage. An error that the service reported is returned as it
 * is.
 */
export function unreadableAnswer(error: unknown): ConveyorError {
  if (error instanceof ConveyorError) return error;
  if (error instanceof InvariantViolation) throw error;
  const { message } = asConveyorError(error);
  return new ConveyorError(
    Code.Internal,
    `Cannot read the answer of the service: ${message}`,
    { cause: error },
  );
}

/** Aborts a call whose records move to a new version. The call can still answer for the records that are done. */
export const recordsMove: DOMException = new DOMException(
  "The records move to a new version of their pipeline",
  "AbortError",
);
