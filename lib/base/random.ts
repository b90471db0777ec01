/** The only place that draws random numbers. */

/** Draws a number in [0, 1). */
export type Random = () => number;

/** Random numbers of the machine. Not for secrets. */
export const systemRandom: Random = () => Math.random();
