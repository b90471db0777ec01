/** The limits of `lib/connector/source/`. Each comment says what happens at the limit. */

/** Ends of its server's data that a lagging source remembers with their times. With more, it forgets half. */
export const lagSamplesMax = 1_000;
