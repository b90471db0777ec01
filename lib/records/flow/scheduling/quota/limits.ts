/** A call has at most this many times the records of the largest call that has passed. */
export const growthMax = 8;
/** Calls that must pass after the refusal of a call that was too large, and of one call too many. A refusal wastes no work. */
export const passesAfterTooLarge = 32;
export const passesAfterTooMany = 3;
/** A call that was too large is divided by this. */
export const refusedSizeDivisor = 4;
/** Records that must pass before a refused call is sent again at once, if that has not helped the last time. */
export const recordsForChance = 50;
/** The weight of the latest call in the usual time of a call. */
export const newTimeWeight = 0.25;
/** Accepted calls in a row after which the pace has doubled. */
export const paceDoublingCalls = 24;
/** Large calls get there up to this many times sooner. */
export const paceHurryMax = 3;
/** A gap grows by at most this factor at a time. */
export const paceStepMax = 1.3;
/** Beyond this many times its first value, the gap is measured again. */
export const paceBelievedFactor = 3;
/** The first pause after a refusal is the gap divided by this. */
export const pausesInGap = 4;
/** Longest gap between two calls. Refusals that are rarer cost nothing. */
export const paceMsMax = 5_000;
/** Refusals in a row that are usual under a quota. With more, calls get smaller, and the stage has trouble. */
export const usualRefusalsMax = 6;
/** Calls that must pass before their rate counts. */
export const measuredCallsMin = 3;
/** Small calls that get no refusal for this time are too slow to use up the quota. */
export const quotaUnusedMs = 90_000;
/** Time after which small calls are compared with large ones again. */
export const smallCallsTrialMs = 15 * 60_000;
/** Time in which a usual quota fills. A costly record can need all of it. */
export const quotaFillMs = 60_000;
