/** The only place that draws random numbers. */

/** Draws a number in [0, 1). */
export type Random = () => number;

/** Random numbers of the machine. Not for secrets. */
export const systemRandom: Random = () => Math.random();

/** A copy of `items` in a random order. */
export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const left = [...items];
  return items.flatMap(() =>
    left.splice(Math.floor(random() * left.length), 1)
  );
}
