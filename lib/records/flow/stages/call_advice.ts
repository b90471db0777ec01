/** Names the option of a stage that can mend a failed call. Only the code and the facts of the call decide. */
import {
  type Advice,
  advice,
  editRepeats,
  withAdvice,
} from "../../../base/advice.ts";
import type { Blame } from "../../../base/blame.ts";
import type { ConveyorError } from "../../../base/errors.ts";
import { slowFailureMs, timedOutShare } from "../../limits.ts";
import type { CompiledStage } from "../../pipeline/types.ts";
import { type Failure, ServerFailure } from "../failure.ts";
import type { Call } from "../scheduling/replica_model.ts";
import { causeOf } from "./error_policy.ts";
import type { StageScope } from "./stage_scope.ts";
import type { ServiceCall } from "./stage_service.ts";

/** The codes with which gRPC libraries report an exception of the service's code. */
const exceptionCodes = ["UNKNOWN", "INTERNAL"];

const waysOut = {
  onError:
    'If the record is the cause, set "on_error: dead_letter" on the stage',
  probes:
    `If a repeated POST does no harm, "replaces_by: nothing" lets the stage find that out. ${editRepeats}`,
  onUnavailable:
    'If the record is the cause, "on_unavailable: dead_letter" on the stage ends the wait, but can make dead letters of good records too',
};

/** Names the options for a bad record that no test may reveal. `error` is absent if the answer blames single records. */
export function withWaitAdvice(
  failure: Failure,
  { settings, hasTimeout }: StageScope,
  { startMs, endMs }: Call,
  blame: Blame,
  error?: ConveyorError,
): Failure {
  if (!hasTimeout || settings.stopsAtFailure) return failure;
  const isOfFunction = error instanceof ServerFailure;
  const isPlainError = isOfFunction
    ? error.isPlainError
    : !error || causeOf(error) === "other";
  const isSlow = endMs - startMs >= slowFailureMs;
  const isHeld = blame === "unavailable" &&
    settings.onUnavailable === "block" &&
    (isOfFunction || settings.callsAnyApi ||
      isSlow && !settings.selector.hosted);
  if (!isPlainError && !isHeld) return failure;
  const option = isPlainError ? waysOut.onError : waysOut.onUnavailable;
  const lacksProbes = isOfFunction && settings.targetKey?.from === "guess";
  const wayOut = lacksProbes ? `${option}. ${waysOut.probes}` : option;
  return { ...failure, wayOut };
}

/** An early DEADLINE_EXCEEDED is about a timeout within the service, which no option of the stage changes. */
export function withTimeoutAdvice(
  failure: Failure,
  { settings, hasTimeout }: StageScope,
  { startMs, endMs }: Call,
): Failure {
  const isTimedOut = hasTimeout && failure.code === "DEADLINE_EXCEEDED" &&
    endMs - startMs >= timedOutShare * settings.retry.attemptTimeoutMs;
  return isTimedOut ? advised(failure, advice.timeout) : failure;
}

/** Calls grow only after one has passed. So a model that fails on a batch of one never gets a larger batch. */
export function withSizeAdvice(
  failure: Failure,
  { kind, batch }: CompiledStage,
  { instance, timed }: ServiceCall,
): Failure {
  const mayBeModel = kind === "transform" || kind === "lookup";
  const getsOne = instance.firstRecords === 1 && !batch.isGiven &&
    timed.lastPass === undefined;
  const mayNeedMore = mayBeModel && getsOne &&
    exceptionCodes.includes(failure.code);
  return mayNeedMore ? advised(failure, advice.singleRecords) : failure;
}

function advised(failure: Failure, row: Advice): Failure {
  return { ...failure, message: withAdvice(failure.message, row) };
}
