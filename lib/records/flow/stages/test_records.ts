// Pure: no I/O, no clock, no randomness.
/**
 * Chooses the records that test a service in one round of an inquiry. The first record of another key is best, as it
 * cannot disturb the order. Otherwise it is the record behind the suspect.
 *
 * Most rounds test the same few records, so that the order is kept when the service comes back. Every fourth round
 * tests more, so that a long row of bad records cannot stop a stage.
 *
 * If an outage ends during such a round, the test that passes has overtaken good records. Nothing tells this from the
 * end of a row of bad records. So a test that can overtake twice as many records must be four times as rare.
 */
import {
  othersAskedMax,
  othersLookedAtMax,
  overtakingCalls,
  overtakingMsMin,
  shortRowMax,
  waitSharersMax,
  waitSharersMs,
} from "../../limits.ts";
import type { LaneBatch } from "../calls/lane_batch.ts";
import type { InquiryRound } from "./inquiry_state.ts";
import type { CallQueue } from "./call_queue.ts";
import type { Evidence } from "./dead_letter_decision.ts";

export interface Round {
  /** The number of rounds that have failed before it. */
  readonly number: number;
  /** Records with the same result keep their order. */
  readonly keyOf: (position: number) => number;
  /** Adds waiting records of the lane to the calls. Returns false if there are none. */
  readonly takeMore: () => boolean;
  /** Records that wait in all lanes of the stage. */
  readonly waiting: number;
  /** True if no record may overtake one with its key. */
  readonly keepsOrder: boolean;
  /** True if each round may test many successors. */
  readonly mayReorder: boolean;
  /** True if an outage could well end during a long round, and that would do harm. */
  readonly testsFew: boolean;
  /** For how long the rounds have failed, and how long the latest call took. */
  readonly failingMs: number;
  readonly callMs: number;
  /** True if this record becomes a dead letter once a later record with its key has passed. */
  readonly mayBeLost: (position: number) => boolean;
  readonly isOfQuota: boolean;
  readonly isUnordered: boolean;
}

export interface TestRecords {
  readonly kind: Evidence["others"];
  readonly positions: readonly number[];
}

export const noTestRecords: TestRecords = { kind: "none", positions: [] };

/** The suspects are the records of the next call. */
export function testRecords(calls: CallQueue, round: Round): TestRecords {
  const { keyOf, keepsOrder } = round;
  let firsts = firstsOfOtherKeys(calls, keyOf);
  const further = keepsOrder ? 0 : furtherIn(round, firsts.length);
  // The rounds under a quota are far apart, so each tests many records.
  const least = round.isOfQuota ? othersAskedMax : 0;
  const wanted = (): number =>
    Math.max(further, firsts.length === 0 ? othersLookedAtMax : least);
  while (calls.rest.length < wanted() && round.takeMore()) {
    firsts = firstsOfOtherKeys(calls, keyOf);
  }
  const { rest } = calls;
  if (rest.length === 0) return noTestRecords;
  if (further > 0) {
    const positions = withinReach(calls, round).slice(0, further);
    return { kind: "successor", positions };
  }
  if (firsts.length > 0) {
    // Unordered batches make their tests side by side.
    const asked = round.isUnordered && !round.isOfQuota ? 1 : othersAskedMax;
    const from = round.number * asked % firsts.length;
    const turned = [...firsts.slice(from), ...firsts.slice(0, from)];
    return { kind: "another key", positions: turned.slice(0, asked) };
  }
  // Other lanes have records with other keys, whose results will show whether the service works.
  // But they would empty a quota, which is full in the first round. A costly successor could then be overtaken.
  const isFull = round.isOfQuota && round.number === 0;
  if (keepsOrder || round.waiting > calls.count && !isFull) {
    return noTestRecords;
  }
  return {
    kind: "successor",
    positions: rest.slice(0, round.mayReorder ? othersAskedMax : 1),
  };
}

/**
 * The records to try once a refused suspect has its proofs. Each refused record needs a full quota before it is blamed,
 * as a costly good one gets the same refusal. Those among these records share that wait. They are in their order, so
 * that the refused ones are tested before the good ones are used up.
 */
export function waitSharers(
  batch: LaneBatch,
  calls: CallQueue,
  { mayBeLate, mayShareWait, lastPass }: InquiryRound,
  takeMore: () => boolean,
): readonly number[] {
  const few = calls.rest.slice(0, othersAskedMax);
  if (!mayBeLate || !mayShareWait || !lastPass) return few;
  const inTime = waitSharersMs / (lastPass.endMs - lastPass.startMs);
  const count = Math.min(waitSharersMax, Math.floor(inTime));
  if (count <= othersAskedMax) return few;
  while (calls.count <= count) if (!takeMore()) break;
  const many = calls.rest.slice(0, count);
  return many.some((at) => batch.hasKey(at)) ? few : many;
}

/**
 * Number of records to test in a longer round, whatever their keys. 0 if this is a normal round. Every second
 * longer round tests twice as many records, every fourth one four times as many, and so on. Most rounds stay short,
 * so that the service is less likely to come back during one. If the first records of many keys fail, longer rounds
 * are rare, as the service is probably at fault.
 */
function furtherIn(round: Round, firsts: number): number {
  const every = firsts < othersAskedMax || round.isUnordered ? 4 : 16;
  const longer = (round.number + 1) / every;
  if (!Number.isInteger(longer)) return 0;
  const least = round.testsFew ? 2 : othersAskedMax;
  return least * (longer & -longer);
}

/** The first record of each key, then the second ones, and so on, as far as this round may risk. */
function withinReach(calls: CallQueue, round: Round): number[] {
  const rounds = round.number + 1;
  // The time since the last round that was as long as this one.
  const waitedMs = round.failingMs * (rounds & -rounds) / rounds;
  const unitMs = Math.max(overtakingMsMin, overtakingCalls * round.callMs);
  const reach = Math.max(shortRowMax, 2 + Math.sqrt(waitedMs / unitMs));
  const counts = new Map(
    Array.from(calls.next.positions, (at) => [round.keyOf(at), 1]),
  );
  const byDepth: number[][] = [];
  for (const position of calls.rest) {
    const key = round.keyOf(position);
    const depth = counts.get(key) ?? 0;
    if (depth > reach) continue;
    if (round.mayBeLost(position)) counts.set(key, depth + 1);
    byDepth[depth] ??= [];
    byDepth[depth].push(position);
  }
  return byDepth.flat();
}

/** The first record of each key that no suspect has. */
function firstsOfOtherKeys(calls: CallQueue, keyOf: Round["keyOf"]): number[] {
  const seen = new Set(Array.from(calls.next.positions, keyOf));
  return calls.rest.filter((position) => {
    const key = keyOf(position);
    return !seen.has(key) && seen.add(key);
  });
}
