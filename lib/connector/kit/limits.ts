/** The limits of `lib/connector/kit/`. Each comment says what happens at the limit. */

/** Upper bound for the records that a service processes at the same time. */
export const recordsAtOnceMax = 10_000;
