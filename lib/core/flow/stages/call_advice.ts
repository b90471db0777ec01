/** Names the option of a stage that can mend a failed call. Only the code and the facts of the call decide. */
import { type Advice, advice, withAdvice } from "../../../base/advice.ts";
import { timedOutShare } from "../../limits.ts";
import type { CompiledStage } from "../../topology/types.ts";
import type { Failure } from "../failure.ts";
import type { Call } from "../scheduling/replica_model.ts";
import type { StageScope } from "./stage_scope.ts";
import type { ServiceCall } from "./stage_service.ts";

/** The codes with which gRPC libraries report an exception of the service's code. */
const exceptionCodes = ["UNKNOWN", "INTERNAL"];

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
    timed.passes === 0;
  const mayNeedMore = mayBeModel && getsOne &&
    exceptionCodes.includes(failure.code);
  return mayNeedMore ? advised(failure, advice.singleRecords) : failure;
}

function advised(failure: Failure, row: Advice): Failure {
  return { ...failure, message: withAdvice(failure.message, row) };
}
