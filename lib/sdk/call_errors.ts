/** Decides whether the error of a function fails its whole call, or only its record. */
import { Code, ConveyorError, isOfProgram, messageOf } from "../base/errors.ts";
import { blamesRecord, reasonToWait } from "../base/thrown_errors.ts";
import { notTried } from "./record_order.ts";

/**
 * Fails the call if the error means that records must wait. That needs a caller that accepts "not
 * tried", as a router does. Other callers expect a result for each record.
 */
export function throwIfWaiting(error: unknown, acceptsNotTried: boolean): void {
  const reason = acceptsNotTried && reasonToWait(error);
  if (reason) throw reason;
}

/** In the results of a batch function, replaces each reason to wait with `notTried`. Throws it if no result is left. */
export function holdWaiting(
  results: readonly unknown[],
  acceptsNotTried: boolean,
): readonly unknown[] {
  const reasonIn = (result: unknown) =>
    result instanceof Error && reasonToWait(result);
  const first = acceptsNotTried && results.find(reasonIn);
  if (!first) return results;
  const held = results.map((result) => reasonIn(result) ? notTried : result);
  if (held.every((result) => result === notTried)) throw reasonIn(first);
  return held;
}

/** Fails the call if a batch function has thrown an error whose code tells the caller what to do. */
export function throwIfOfCall(error: unknown, acceptsNotTried: boolean): void {
  if (acceptsNotTried && blamesRecord(error)) {
    // The router then searches for the bad record, and the others pass.
    throw new ConveyorError(Code.InvalidArgument, messageOf(error), {
      cause: error,
    });
  }
  if (error instanceof ConveyorError && !isOfProgram(error)) throw error;
  throwIfWaiting(error, acceptsNotTried);
}
