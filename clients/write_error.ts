/** The error of a write whose records were not all stored. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import {
  type WriteBatchResponse,
  WriteStatus,
} from "../proto/messages/sink.ts";

/**
 * A sink has not stored all records of `SinkClient.writeBatch`. The code is `FailedPrecondition` if
 * the sink has called a record bad. Otherwise it is `Unavailable`.
 */
export class WriteError extends ConveyorError {
  /** Always "WriteError". */
  override readonly name: string = "WriteError";
  /** The sink's answer, with the result of each record. */
  readonly response: WriteBatchResponse;

  /** Describes the failure in `response`. */
  constructor(sinkId: string, response: WriteBatchResponse) {
    const failed = response.results.filter(({ success }) => !success);
    const bad = failed.find((each) => !each.retryable && !each.notTried);
    const reason = bad?.error || failed.find(({ error }) => error)?.error ||
      `it answered with the status ${WriteStatus[response.status]}`;
    super(
      bad ? Code.FailedPrecondition : Code.Unavailable,
      `Cannot write all records to "${sinkId}": ${reason}. "response" of this error has the results`,
    );
    this.response = response;
  }

  /** Also accepts the errors of the other package. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof ConveyorError && value.name === "WriteError";
  }
}

/** Returns `response`, or throws a WriteError. */
export function requireWritten(
  sinkId: string,
  response: WriteBatchResponse,
): WriteBatchResponse {
  const { status, results } = response;
  const isWritten = results.length > 0
    ? status !== WriteStatus.Failed && results.every(({ success }) => success)
    : status === WriteStatus.Success || status === WriteStatus.Pending;
  if (isWritten) return response;
  throw new WriteError(sinkId, response);
}
