/** Time that a call should take. A crash or a cut call then loses little work. */
export const callGoalMs = 1_000;
/** A call takes this many times its fixed cost longer, so that this cost is a small part of the whole. */
export const fixedCostFactor = 12;
/** A call has at most this many times the records of the largest one that has passed. */
export const growthMax = 8;
/** Calls after which a size has stopped growing. */
export const growingCalls = 5;
/** Recent calls from which the fixed cost is estimated. */
export const timedCallsKept = 32;
/** Work that is too short to be shared between calls. */
export const shareMsMin = 20;
/** A call that fails earlier was not cut for its length. */
export const cutMsMin = 400;
/** Calls that must pass before a replica gets more work again than it could do in time. */
export const passesAfterCut = 256;
/** The same after the refusal of a call that was too large, and of one call too many. A refusal wastes no work. */
export const passesAfterTooLarge = 32;
export const passesAfterTooMany = 3;
/** Accepted calls in a row after which the pace has doubled. */
export const paceDoublingCalls = 24;
/** Longest gap between two calls. Refusals that are rarer cost nothing. */
export const paceMsMax = 5_000;
/** Refusals in a row that are usual under a quota. With more, calls get smaller, and the stage has trouble. */
export const usualRefusalsMax = 6;
/** Time after a refusal for which a service counts as having a quota. */
export const quotaKnownMs = 60_000;
/** A replica that hangs is avoided for this many times the length of its call, then twice as long, up to the bound. */
export const hungRestFactor = 4;
export const hungRestMsMax = 5 * 60_000;
/** A call is overdue after this time, and after this many times the longest recent call of its stage. */
export const overdueMsMin = 3_000;
export const overdueFactor = 5;
/** Time between two checks for that. */
export const overdueLookMs = 1_000;
