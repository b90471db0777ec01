// Pure: no I/O, no clock, no randomness.
/** Describes failures for dead letters and reports, with the name of a gRPC status code. */
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { InvariantViolation } from "../../base/invariant.ts";

/** Why a record or a call failed. */
export interface Failure {
  /** Name of a gRPC status code, as DeadLetter.error_code has it. */
  readonly code: string;
  readonly message: string;
  readonly obstacle?: Obstacle;
}

/** A reason of a failure that only an operator can remove. */
export type Obstacle =
  /** `what` is the message without its advice. */
  | { readonly kind: "full of dead letters"; readonly what: string }
  | { readonly kind: "gap" };

export class ObstacleError extends ConveyorError {
  readonly obstacle: Obstacle;

  constructor(code: Code, message: string, obstacle: Obstacle) {
    super(code, message);
    this.obstacle = obstacle;
  }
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

/** Describes an error as a failure. */
export function failureOf(error: ConveyorError): Failure {
  const failure = { code: codeNames[error.code], message: error.message };
  const { obstacle } =
    [error, error.cause].find((each) => each instanceof ObstacleError) ?? {};
  return obstacle ? { ...failure, obstacle } : failure;
}

/**
 * A server has failed on a request for the first record of a function's call. Another record can pass without a
 * request, so that alone does not prove that the server works.
 */
export class ServerFailure extends ConveyorError {
  /** True if the server has served another record since its previous failure. */
  readonly servesOthers: boolean;

  constructor(message: string, servesOthers: boolean) {
    super(Code.Unavailable, message);
    this.servesOthers = servesOthers;
  }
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

/** The failure of a record that no stage takes. A replay knows stored dead letters by this text. */
export const noRoute: Failure = {
  code: "NOT_FOUND",
  message: "no edge or rule of the stage matches the record",
};

const undecided = "no edge takes the record, because the condition ";

/** The failure of such a record if a condition has used a text as another value. */
export function mismatchFailure(reason: string): Failure {
  return { code: "INVALID_ARGUMENT", message: undecided + reason };
}

export function isMismatch(message: string): boolean {
  return message.startsWith(undecided);
}

/** True if the record of a dead letter with this message had passed its stage. */
export function isUnrouted(message: string): boolean {
  return message === noRoute.message || isMismatch(message);
}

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
