/** A call has at most this many times the records of the largest call that has passed. */
export const growthMax = 8;
/** A call that was too large is divided by this. */
export const refusedSizeDivisor = 4;
/** Refusals in a row that are usual under a quota. With more, calls get smaller, and the stage has trouble. */
export const usualRefusalsMax = 6;
/** Time in which a usual quota fills. A costly record can need all of it. */
export const quotaFillMs = 60_000;
