/**
 * Random numbers for one part of a simulation. Each part has its own stream, made from the seed and a name.
 * So the other parts get the same numbers if a fault is removed from a script.
 */
import type { Random } from "../../lib/base/random.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";

export class Chance {
  /** A number in [0, 1). */
  readonly next: Random;

  constructor(seed: number, name: string) {
    let mixed = seed | 0;
    for (let at = 0; at < name.length; at++) {
      mixed = Math.imul(mixed ^ name.charCodeAt(at), 0x01000193);
      mixed ^= mixed >>> 15;
    }
    this.next = seededRandom(mixed);
  }

  /** True with probability `p`. */
  happens(p: number): boolean {
    return this.next() < p;
  }

  /** An integer from 0 to `limit - 1`. */
  below(limit: number): number {
    return Math.floor(this.next() * limit);
  }

  between(low: number, high: number): number {
    return low + this.next() * (high - low);
  }

  /** The time until the next event, for events that are `mean` apart on average. */
  exponential(mean: number): number {
    return -Math.log(1 - this.next()) * mean;
  }

  /** Mostly close to `least`, but sometimes much more, up to `most`. */
  heavyTail(least: number, most: number): number {
    return Math.min(most, least * (1 - this.next()) ** -0.9);
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }

  /** The items in a random order. */
  shuffled<T>(items: readonly T[]): T[] {
    const rest = [...items];
    return items.map(() => rest.splice(this.below(rest.length), 1)[0]!);
  }
}
