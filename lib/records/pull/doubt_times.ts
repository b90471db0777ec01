// Pure: no I/O, no clock, no randomness.
/**
 * Decides when one tenure acts on the doubts of its share. It also makes the tenure's own doubts: a target can apply a
 * call without an answer after the calls that followed it.
 */
import { rereadPauseWaits } from "../limits.ts";
import type { Doubt, Place } from "./share_record.ts";

export class DoubtTimes {
  /** An own doubt that the cluster has not stored yet. */
  unstored: Doubt | undefined;
  readonly #tenureId: string;
  /** Own doubts share an id until the tenure has acted on them. */
  #round = 0;
  #pausedUntilMs = -Infinity;
  /** By the id and the wait of a doubt. */
  readonly #dueMs: Map<string, number> = new Map();

  constructor(tenureId: string) {
    this.#tenureId = tenureId;
  }

  /** Soon after a reread, the doubt gets no cursor. A slow target would otherwise get the same records forever. */
  overtaken(place: Place, waitMs: number, nowMs: number): void {
    this.unstored ??= {
      leaseId: `${this.#tenureId}/${this.#round}`,
      from: nowMs < this.#pausedUntilMs ? { epoch: place.epoch } : place,
      waitMs,
    };
  }

  /** The waits of all own doubts begin again. */
  stored(): void {
    this.unstored = undefined;
    for (const key of this.#dueMs.keys()) {
      if (key.startsWith(this.#tenureId)) this.#dueMs.delete(key);
    }
  }

  /** The first doubt whose wait is over. A wait begins when `isStuck` no longer holds. */
  due(
    doubts: readonly Doubt[],
    isStuck: (from: Place) => boolean,
    nowMs: number,
  ): Doubt | undefined {
    return doubts.find((doubt) => {
      if (doubt.waitMs === undefined) return false;
      const key = keyOf(doubt), waits = isStuck(doubt.from);
      if (waits || !this.#dueMs.has(key)) {
        this.#dueMs.set(key, nowMs + doubt.waitMs);
      }
      return !waits && nowMs >= this.#dueMs.get(key)!;
    });
  }

  /** The cursor may be at this place now. A reread from a later place would skip records. */
  wentBack(place: Place): void {
    if (this.unstored?.from.cursor === undefined) return;
    this.unstored = { ...this.unstored, from: place };
  }

  /** The tenure has read again for the doubt, or has reported it. */
  done(doubt: Doubt, nowMs: number): void {
    this.#dueMs.delete(keyOf(doubt));
    if (!this.isOwn(doubt)) return;
    this.#round++;
    if (doubt.from.cursor === undefined) return;
    this.#pausedUntilMs = nowMs + rereadPauseWaits * doubt.waitMs!;
  }

  isOwn({ leaseId }: Doubt): boolean {
    return leaseId.startsWith(this.#tenureId);
  }
}

function keyOf({ leaseId, waitMs }: Doubt): string {
  return `${leaseId} ${waitMs}`;
}
