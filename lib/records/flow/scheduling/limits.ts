/** Time that a call should take. A crash or a cut call then loses little work. */
export const callGoalMs = 1_000;
/** A call takes this many times its fixed cost longer, so that this cost is a small part of the whole. */
export const fixedCostFactor = 12;
/** Calls after which a size has stopped growing. */
export const growingCalls = 5;
/** Recent calls from which the fixed cost is estimated. */
export const timedCallsKept = 32;
/** The sure part of the estimate is less by this many standard errors. */
export const sureErrors = 3;
/** Rounds of the smallest calls after which a larger one is tried. */
export const roundsBetweenTrials = 3;
/** A service whose calls take this long is slow. */
export const slowCallMs = 100;
/** Open calls may always take this many times as long as the smallest call. */
export const smallestCallFactor = 3;
/** Work that is too short to be shared between calls: beside the fixed cost, and in itself. */
export const shareFixedFactor = 4;
export const shareMsMin = 20;
/** A call that fails earlier was not cut for its length. */
export const cutMsMin = 400;
/** Calls that must pass before a replica gets more work again than it could do in time. */
export const passesAfterCut = 256;
/** A replica that hangs is avoided for at most this time. */
export const hungRestMsMax = 5 * 60_000;
/** A call is overdue after this time, and after this many times the longest recent call of its stage. */
export const overdueMsMin = 3_000;
export const overdueFactor = 5;
/** Time between two checks for that. */
export const overdueLookMs = 1_000;
/** If records wait this long for a service in the own pod, other pods get calls too, for at least the second time. */
export const overflowAfterMs = 500;
export const overflowMs = 10_000;
