/**
 * Consistent hashing: a key belongs to the first point on the ring at or after its hash. The number
 * of an instance's points is proportional to its weight. If an instance joins or leaves, only the
 * keys next to its points move.
 */
import { hashPair, hashText } from "./rendezvous.ts";

/** Points on the ring of consistent hashing for each unit of weight. */
const ringPointsPerWeight = 100;
/** Upper bound for a weight on the ring. Larger ones count as this. */
const ringWeightMax = 32;

/** A member of the ring. */
export interface RingMember {
  readonly id: string;
  /** 0 counts as 1. */
  readonly weight: number;
}

export class Ring<M extends RingMember> {
  readonly #points: Uint32Array;
  /** The member of each point. */
  readonly #members: readonly M[];

  constructor(members: readonly M[]) {
    const points = members.flatMap((member) => {
      const hash = hashText(member.id);
      const weight = Math.min(Math.max(member.weight, 1), ringWeightMax);
      return Array.from(
        { length: weight * ringPointsPerWeight },
        (_, i) => ({ point: hashPair(hash, i), member }),
      );
    });
    // If two members have the same point, the order of their ids decides.
    points.sort((a, b) =>
      a.point - b.point || (a.member.id < b.member.id ? -1 : 1)
    );
    this.#points = Uint32Array.from(points, ({ point }) => point);
    this.#members = points.map(({ member }) => member);
  }

  /** The first fitting member at or after a hash. Undefined if there is none. */
  at(hash: number, fits: (member: M) => boolean = () => true): M | undefined {
    let low = 0;
    let high = this.#points.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#points[middle]! < hash) low = middle + 1;
      else high = middle;
    }
    const { length } = this.#members;
    for (let step = 0; step < length; step++) {
      const member = this.#members[(low + step) % length]!;
      if (fits(member)) return member;
    }
  }
}
