// Pure: no I/O, no clock, no randomness.
/** The states of an ownership, and what it does next. */
import { pullBeginMs } from "../limits.ts";

/** Time for records in flight to settle when their partition goes to another router. Then they are withdrawn. */
const handoverMs = 2_000;
/** Time that a router keeps a partition of another owner, to repair from memory. Then the owner reads again. */
export const keepAssignmentMs = 90_000;

export type Phase =
  /** The assignment is not claimed yet, and no pull reads. */
  | "waiting"
  | "reading"
  /** Another router owns the assignment now. This one reads on, because only it can repair from memory. */
  | "keeping"
  /** No pull reads, and the records in flight may still settle. */
  | "draining"
  /** The fence is closed, and calls are still open. */
  | "withdrawing"
  /** All calls have ended. The cluster learns that, and the last records leave their queues. */
  | "releasing"
  | "ended";

export interface OwnershipState {
  readonly phase: Phase;
  readonly sinceMs: number;
}

export interface OwnershipFacts {
  readonly nowMs: number;
  /** By the stored record. With `never`, no router has ever claimed the assignment. With `nobody`, it is free or its lease is lost. */
  readonly holder: "never" | "nobody" | "other" | "me";
  /** True if the cluster has no other member. */
  readonly isAlone: boolean;
  /** False if this router is the holder, or if nobody needs to know: it is alone, and no late write can do harm. */
  readonly needsClaim: boolean;
  readonly isOwner: boolean;
  /** True until the earlier ownership of the assignment on this router has ended. */
  readonly hasEarlier: boolean;
  readonly hasPulls: boolean;
  /** False if all pulls are ending or paused. Their pipeline can be gone, so a repair would find no stage. */
  readonly isPulled: boolean;
  readonly hasRecords: boolean;
  readonly hasOpenCalls: boolean;
  readonly isFenceClosed: boolean;
  /** True if the router stops, and waits for no record or call. */
  readonly isStopping: boolean;
  /** True if acks wait for a doubt that the cluster does not know. */
  readonly hasUnstoredDoubt: boolean;
  /** True if a watch has seen records that the next owner would not read. */
  readonly hasMemory: boolean;
  /** True if the release is stored or needless, or the router has given it up. */
  readonly isReleased: boolean;
}

/** What an ownership does in one step. The cluster gets one write at a time. */
export type Work = "claim" | "store doubts" | "repair" | "release";

export function nextPhase(state: OwnershipState, facts: OwnershipFacts): Phase {
  const { phase, sinceMs } = state, forMs = facts.nowMs - sinceMs;
  const { hasRecords, isOwner, isStopping } = facts;
  const isOver = !facts.hasPulls && !hasRecords || facts.isFenceClosed ||
    isStopping;
  switch (phase) {
    case "waiting":
      if (isOver || !isOwner) return "withdrawing";
      return !facts.needsClaim && !facts.hasEarlier ? "reading" : phase;
    case "reading":
    case "keeping":
      if (isOver) return "withdrawing";
      if (isOwner) return "reading";
      return facts.hasMemory &&
          (phase === "reading" || forMs < keepAssignmentMs)
        ? "keeping"
        : "draining";
    case "draining":
      return isOver || forMs >= handoverMs ? "withdrawing" : phase;
    case "withdrawing":
      return facts.hasOpenCalls && !isStopping ? phase : "releasing";
    case "releasing":
      // A record can wait behind those of other partitions. Only the next ownership here must wait for it.
      return facts.isReleased && (!hasRecords || isStopping) &&
          !facts.hasEarlier
        ? "ended"
        : phase;
    case "ended":
      return phase;
  }
}

export function workOf(
  { phase, sinceMs }: OwnershipState,
  facts: OwnershipFacts,
): Work | undefined {
  const mayClaim = facts.needsClaim && facts.holder !== "other";
  switch (phase) {
    case "waiting": {
      // A router that was alone until now must be the first to claim the assignments that it pulls.
      const yields = facts.holder === "never" && !facts.isAlone &&
        facts.nowMs - sinceMs < pullBeginMs;
      return mayClaim && !yields && !facts.hasEarlier ? "claim" : undefined;
    }
    case "reading":
    case "keeping":
    case "draining":
      if (mayClaim) return "claim";
      if (facts.hasUnstoredDoubt) return "store doubts";
      return phase === "draining" || !facts.isPulled ? undefined : "repair";
    case "releasing":
      return facts.isReleased || facts.hasEarlier ? undefined : "release";
    default:
      return undefined;
  }
}
