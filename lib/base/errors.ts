/**
 * The one error type of this package: `ConveyorError`, with a gRPC status code, a message and the
 * cause. Handlers, clients and option checks all throw it, so callers need one `instanceof` and one
 * switch over `Code`.
 */
import type { Problem } from "./problem.ts";

/** The status codes of gRPC, with their numbers on the wire. OK is absent: it is not an error. */
export enum Code {
  Canceled = 1,
  Unknown = 2,
  InvalidArgument = 3,
  DeadlineExceeded = 4,
  NotFound = 5,
  AlreadyExists = 6,
  PermissionDenied = 7,
  ResourceExhausted = 8,
  FailedPrecondition = 9,
  Aborted = 10,
  OutOfRange = 11,
  Unimplemented = 12,
  Internal = 13,
  Unavailable = 14,
  DataLoss = 15,
  Unauthenticated = 16,
}

/** A field that broke a rule. Sent as `google.rpc.BadRequest` with the status. */
export interface FieldViolation {
  /** Path of the field or option, as the caller wrote it: `batch.records[3].id`. */
  readonly field: string;
  /** The rule, and the value found. */
  readonly description: string;
}

/** Names that belong to a message. Sent as `conveyor.common.Related` with the status. */
export interface RelatedNames {
  /** "pipeline", "source", "service" or "sidecar". */
  readonly kind: string;
  /** The names that the caller's token reaches. */
  readonly names: string[];
  /** The number of the other names. */
  readonly hidden: number;
  /** The command that the message advises for them, such as "enable"; else empty. */
  readonly command: string;
}

/** Metadata of a call. Names are in lower case. Values are bytes if the name ends in `-bin`, else text. */
export type CallMetadata = Readonly<
  Record<string, readonly (string | Uint8Array)[]>
>;

/** Details of a `ConveyorError`. */
export interface ConveyorErrorOptions {
  /** The error that led to this one. @default undefined */
  readonly cause?: unknown;
  /** Fields that broke a rule. @default [] */
  readonly details?: readonly FieldViolation[];
  /** The names that belong to the message. @default [] */
  readonly related?: readonly RelatedNames[];
  /** Trailing metadata of the failed call. @default {} */
  readonly metadata?: CallMetadata;
  /** Time to wait before a retry, in ms. @default undefined */
  readonly retryDelayMs?: number | undefined;
  /** The kind, the stage and the advice. @default undefined */
  readonly problem?: Problem | undefined;
}

/**
 * The error that every public function of this package throws or rejects with.
 *
 * @example See which option is wrong
 * ```ts
 * import { Code, ConveyorError, TransformClient } from "@conveyor/grpc";
 *
 * try {
 *   await TransformClient.connect("localhost:50051", "classify");
 * } catch (error) {
 *   if (!(error instanceof ConveyorError)) throw error;
 *   console.log(Code[error.code], error.details[0]?.field); // InvalidArgument url
 * }
 * ```
 */
export class ConveyorError extends Error {
  /** Always "ConveyorError". */
  override readonly name: string = "ConveyorError";
  /** The gRPC status code. */
  readonly code: Code;
  /** Fields that broke a rule. Empty unless the request was invalid. */
  readonly details: readonly FieldViolation[];
  /** The pipelines, services or sidecars that belong to the message, as far as the caller's token reaches them. */
  readonly related: readonly RelatedNames[];
  /** Trailing metadata of the call, if a peer sent the error. */
  readonly metadata: CallMetadata;
  /** Time to wait before a retry, in ms. Sent as `google.rpc.RetryInfo` with the status. */
  readonly retryDelayMs: number | undefined;
  /** The kind, the stage and the advice, as far as this process knows them. */
  readonly problem?: Problem | undefined;

  /** Creates an error with a code and a message that says what failed and why. */
  constructor(code: Code, message: string, options: ConveyorErrorOptions = {}) {
    super(
      message,
      options.cause === undefined ? undefined : { cause: options.cause },
    );
    this.code = code;
    this.details = options.details ?? [];
    this.related = options.related ?? [];
    this.metadata = options.metadata ?? {};
    this.retryDelayMs = options.retryDelayMs;
    this.problem = options.problem;
  }

  // `instanceof` also accepts the errors of another copy of this class, as in another package or version.
  static {
    const mark = Symbol.for("@conveyor/grpc error");
    const base = this.prototype;
    Object.defineProperty(base, mark, { value: true });
    Object.defineProperty(this, Symbol.hasInstance, {
      value(this: { readonly prototype: object }, value: object): boolean {
        return this.prototype === base
          ? mark in Object(value)
          : Object.prototype.isPrototypeOf.call(this.prototype, value);
      },
    });
  }
}

/**
 * Why a call ended without an answer of its service. `unsent`: the call did not reach the service.
 * `refused`: the server refused the call unread, for instance before a restart. `lost`: the
 * connection was lost. `proxy`: a proxy answered instead of the service, with a page or a bare HTTP
 * status, or the stream was reset. A sidecar or router that was to pass the call on counts as a proxy.
 */
export type NoAnswer = "unsent" | "refused" | "lost" | "proxy";

/** A call that its service did not answer. The caller chose the code. */
export class UnansweredError extends ConveyorError {
  /** Why the call ended. */
  readonly reason: NoAnswer;
  /** The HTTP status with which a proxy answered, if it did. */
  readonly httpStatus: number | undefined;
  /** The HTTP/2 error code with which the stream was reset while its connection lived on, if it was. */
  readonly resetCode: number | undefined;

  constructor(
    reason: NoAnswer,
    code: Code,
    message: string,
    options: ConveyorErrorOptions & {
      readonly httpStatus?: number | undefined;
      readonly resetCode?: number | undefined;
    } = {},
  ) {
    super(code, message, options);
    this.httpStatus = options.httpStatus;
    this.resetCode = options.resetCode;
    this.reason = reason;
  }
}

/** True if a proxy has refused a request for its size. */
export function isTooLargeForProxy(error: unknown): error is UnansweredError {
  return error instanceof UnansweredError && error.httpStatus === 413;
}

/** True if a proxy has answered 404. Its code is Unimplemented, but it does not show which methods the service has. */
export function isMissingRoute(error: unknown): boolean {
  return error instanceof UnansweredError && error.code === Code.Unimplemented;
}

/** CANCEL of HTTP/2. */
const cancelResetCode = 8;

/** True if the server has dropped this one call, as Rust's tonic does after a panic of its handler. */
export function isDroppedByServer(error: unknown): boolean {
  return error instanceof UnansweredError &&
    error.resetCode === cancelResetCode;
}

/** The message of a failed call, without the name of its method. */
export function reasonIn({ problem, message }: ConveyorError): string {
  return problem?.text ?? message;
}

/** An InvalidArgument with the field, its rule, and the value found. */
export function invalidArgument(
  field: string,
  rule: string,
  found: unknown,
): ConveyorError {
  const shown = quote(found);
  return notAccepted(field, `${rule}, found ${shown}`, { found: shown });
}

/** InvalidArgument with the name of the field and what is wrong with it. It blames a record only with `permanent`. */
export function notAccepted(
  field: string,
  description: string,
  problem?: Problem,
): ConveyorError {
  return ofProgram(
    new ConveyorError(
      Code.InvalidArgument,
      `Cannot accept "${field}": ${description}`,
      { details: [{ field, description }], problem },
    ),
  );
}

const programMark = Symbol.for("@conveyor/grpc error of a program");

/** Marks an error about the options or arguments of a program. If a handler throws it, its code blames no record. */
export function ofProgram(error: ConveyorError): ConveyorError {
  return Object.defineProperty(error, programMark, { value: true });
}

export function isOfProgram(thrown: unknown): boolean {
  return programMark in Object(thrown);
}

/**
 * Converts a thrown value to a ConveyorError. If it is none, the code is Internal and the value is
 * the cause.
 */
export function asConveyorError(thrown: unknown): ConveyorError {
  if (thrown instanceof ConveyorError) return thrown;
  return new ConveyorError(Code.Internal, messageOf(thrown), { cause: thrown });
}

/** True if a thrown value is a ConveyorError with one of these codes. */
export function hasCode(
  thrown: unknown,
  ...codes: readonly Code[]
): thrown is ConveyorError {
  return thrown instanceof ConveyorError && codes.includes(thrown.code);
}

/** The message of a thrown value of any type. */
export function messageOf(thrown: unknown): string {
  try {
    return String(thrown instanceof Error ? thrown.message : thrown);
  } catch {
    return "an error that cannot be shown";
  }
}

/** Formats a value for messages: strings in quotes, long ones cut, bytes by their length. */
export function quote(value: unknown): string {
  if (typeof value === "string") {
    return JSON.stringify(value.length > 80 ? `${value.slice(0, 80)}…` : value);
  }
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  if (value === null || typeof value !== "object") return String(value);
  return Array.isArray(value) ? `an array of ${value.length}` : "an object";
}
