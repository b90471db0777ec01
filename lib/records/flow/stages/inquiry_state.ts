// Pure: no I/O, no clock, no randomness.
/**
 * The states of an inquiry. Each says what the next call of the batch has. If record 5 is bad, and 6 has another key:
 *
 *   retrying     5 fails at replica A, until it has one attempt left.
 *   testing      6 goes to A, and passes. If all tests of the round had failed, the state would be `retrying` again.
 *   confirming   5 goes to A, fails, and becomes a dead letter.
 *   retrying     The rest of the batch goes to any replica.
 */
import { invariant } from "../../../base/invariant.ts";
import type { Pass } from "../scheduling/replica_model.ts";
import type { Held } from "./target_keys.ts";

export type InquiryState = Retrying | Testing | Witnessing | Confirming;

/** The records go in their order, to any replica. */
interface Retrying {
  readonly kind: "retrying";
}

interface AtInstance {
  /** The instance that must get the call. Undefined after a suspect has crashed it. */
  readonly instanceId: string | undefined;
}

/** An unfinished record goes before the suspects. */
export interface Testing extends AtInstance {
  readonly kind: "testing";
  readonly position: number;
  /** The records that are still to be tested in this round. */
  readonly others: readonly number[];
}

/** A finished record is sent again, as the last test of a round. */
interface Witnessing extends AtInstance {
  readonly kind: "witnessing";
  readonly witness: Held;
}

/** A test has passed, and the suspects follow it. */
interface Confirming extends AtInstance {
  readonly kind: "confirming";
}

export interface LastFailure {
  readonly instanceId: string;
  readonly ms: number;
  /** Since when the record gets "busy", while no such record has passed. */
  readonly refusedMs: number | undefined;
  /** How often a test has passed in a round in which the record had failed. */
  proofs: number;
}

/** A round begins with each failure of the suspects. */
export interface InquiryRound {
  readonly suspects: Uint32Array;
  /** True if the suspects got "busy". */
  readonly isOfQuota: boolean;
  readonly isUnordered: boolean;
  /** True if the suspect is sent again after its successor has passed. */
  readonly mayBeLate: boolean;
  /** False if the service shows a quota. Each refused record then gets its own wait. */
  readonly mayShareWait: boolean;
  /** The latest call that had passed at the instance of the suspects. */
  readonly lastPass?: Pass | undefined;
  /** The failures of the suspects, and then those of their tests. */
  readonly failures: LastFailure[];
}

export function isTest({ kind }: InquiryState): boolean {
  return kind === "testing" || kind === "witnessing";
}

/** Throws InvariantViolation if an inquiry must not go from one state to the other. */
export function checkTransition(
  from: InquiryState,
  to: InquiryState,
  round: InquiryRound,
): void {
  invariant(
    !isTest(to) || round.failures.length > 0,
    "an inquiry tests only after a suspect has failed",
  );
  invariant(
    to.kind !== "witnessing" || round.isUnordered,
    "an inquiry repeats a finished record only if calls are free of order",
  );
  invariant(
    to.kind !== "confirming" || isTest(from),
    "an inquiry confirms only after a test",
  );
}
