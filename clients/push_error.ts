/** The error of a push whose records were not all taken. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import { mayPassLater } from "../lib/core/flow/acks/rejection.ts";
import { AckStatus } from "../proto/messages/source.ts";
import type { RecordOutcome } from "./push_ledger.ts";
import type { RecordInit, RecordInput } from "./records.ts";
import { usedNumber } from "./sent_records.ts";

/** Number of records by result. */
export interface PushSummary {
  /** Settled by this call. */
  readonly accepted: number;
  /** Settled before. */
  readonly duplicate: number;
  /** Not taken. It is 0, except in a `PushError`. */
  readonly rejected: number;
}

/**
 * A router or a sidecar has rejected records of `push` or `pushAll`. The other records that the call
 * has sent are settled. The code is `Unavailable` if the same records can pass later, as after a pause
 * of their pipeline. Otherwise it is `FailedPrecondition`.
 *
 * @example
 * ```ts
 * import { Code, PushError, type SourceClient } from "@conveyor/grpc";
 *
 * async function order(source: SourceClient, json: unknown): Promise<string> {
 *   try {
 *     await source.push({ json });
 *     return "Thank you";
 *   } catch (error) {
 *     if (!(error instanceof PushError)) throw error;
 *     return error.code === Code.Unavailable ? "Try again later" : "Call us";
 *   }
 * }
 * ```
 */
export class PushError extends ConveyorError {
  /** Always "PushError". */
  override readonly name: string = "PushError";
  /** After `push`, the outcome of each record, in order. After `pushAll`, those of the rejected records. */
  readonly outcomes: readonly RecordOutcome[];
  /** Counts the records that the call has sent. They are the first ones of its input. */
  readonly summary: PushSummary;
  readonly #records: readonly RecordInput<string>[];
  readonly #rest: AsyncIterable<RecordInput<string>>;

  /** `rest` is absent if the call has read its whole input. */
  constructor(
    outcomes: readonly RecordOutcome[],
    records: readonly RecordInput<string>[],
    summary: PushSummary,
    rest?: AsyncIterable<RecordInput<string>>,
  ) {
    const rejected = outcomes.filter(isRejected);
    const lasting = rejected.find(({ error }) => !mayPassLater(error));
    super(
      lasting ? Code.FailedPrecondition : Code.Unavailable,
      messageFor((lasting ?? rejected[0]!).error, records, summary, !!rest),
    );
    this.outcomes = outcomes;
    this.summary = summary;
    this.#records = records;
    this.#rest = rest ?? { async *[Symbol.asyncIterator]() {} };
  }

  /**
   * For another `push`: the rejected records in order, with their payloads and idempotency keys. Behind them are those
   * that `pushAll` has read, but not sent. A log of the error omits them.
   */
  get records(): readonly RecordInput<string>[] {
    return this.#records;
  }

  /** For another `pushAll`: the input behind `records`, which stays open. Empty after `push`. */
  get rest(): AsyncIterable<RecordInput<string>> {
    return this.#rest;
  }

  /** Also accepts the errors of the other package. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof ConveyorError && value.name === "PushError";
  }
}

/** Returns the outcomes of `records`, or throws a PushError. */
export function requireSettled(
  records: readonly RecordInit[],
  outcomes: readonly RecordOutcome[],
): readonly RecordOutcome[] {
  if (!outcomes.some(isRejected)) return outcomes;
  const summary = { accepted: 0, duplicate: 0, rejected: 0 };
  for (const outcome of outcomes) summary[countOf(outcome)]++;
  const rejected = records.filter((_, at) => isRejected(outcomes[at]!));
  throw new PushError(outcomes, rejected, summary);
}

/** For `push(…).catch`, if the caller handles each outcome itself. Throws any other error again. */
export function outcomesIn(error: unknown): readonly RecordOutcome[] {
  if (error instanceof PushError) return error.outcomes;
  throw error;
}

export function isRejected({ status }: RecordOutcome): boolean {
  return status === AckStatus.Rejected;
}

export function countOf(outcome: RecordOutcome): keyof PushSummary {
  if (isRejected(outcome)) return "rejected";
  return outcome.status === AckStatus.Duplicate ? "duplicate" : "accepted";
}

function messageFor(
  reason: string,
  records: readonly RecordInput<string>[],
  { accepted, duplicate }: PushSummary,
  hasRest: boolean,
): string {
  const read = accepted + duplicate + records.length;
  const hasNumbers = records.some((it) => it?.id?.sequenceNumber !== undefined);
  const other = hasNumbers ? ", or pass their ids to giveUp()" : "";
  const advice = reason === usedNumber
    ? 'The records that were not taken are in "records" of this error'
    : `When the cause is gone, push "records" of this error again${other}`;
  if (hasRest) {
    return `Cannot push ${records.length} of the first ${read} records: ${reason}. ` +
      `The rest of the input was not read. ${advice}. Then pass "rest" of this error to pushAll()`;
  }
  const what = read === 1
    ? "the record"
    : `${records.length} of ${read} records`;
  return `Cannot push ${what}: ${reason}. ${advice}`;
}
