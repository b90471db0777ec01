// Pure: no I/O, no clock, no randomness.
/**
 * Decides when a dead letter expires: never, unless its pipeline has `max_age` now.
 *
 * Each stored dead letter has a time of expiry, also if its pipeline had no `max_age`. That time can be 30 days
 * after its failure, or the longest age that a pipeline may set. So the stored time alone deletes nothing.
 */
import { deadLetterAgeMsMax } from "../limits.ts";
import type { LetterHead } from "./letter.ts";

/** The present `max_age` of a pipeline, in ms. */
export type LetterAges = (pipelineId: string) => number | undefined;

/** The time to store. The age counts from now if the failure is dated by a clock that is behind. */
export function storedExpiryMs(
  lastFailureMs: number,
  nowMs: number,
  ageMsMax = deadLetterAgeMsMax,
): number {
  return Math.max(lastFailureMs, nowMs) + ageMsMax;
}

/** Infinity without `ageMsMax`. A lower age does not shorten the time of a dead letter that had one. */
export function expiryMsOf(
  letter: Pick<LetterHead, "lastFailureMs" | "expiresAtMs">,
  ageMsMax: number | undefined,
): number {
  if (ageMsMax === undefined) return Infinity;
  const { lastFailureMs, expiresAtMs } = letter;
  const storedAtMs = expiresAtMs - deadLetterAgeMsMax;
  const hadNoAge = storedAtMs >= lastFailureMs;
  return hadNoAge
    ? storedAtMs + ageMsMax
    : Math.max(expiresAtMs, lastFailureMs + ageMsMax);
}
