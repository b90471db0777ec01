/** Counts dead letters, in slices. */
import type { ExpiringLetters, LetterCount, LetterStats } from "./letter.ts";
import {
  type IndexedLetter,
  kindKey,
  type LetterKind,
} from "./letter_index.ts";

/** The last part of its retention time in which a dead letter counts as expiring, and the least such time. */
const letterWarningShare = 0.1;
const letterWarningMsMin = 60_000;

/** A running count. */
export class LetterTally {
  #expiring: ExpiringLetters | undefined;
  #count = 0;
  #bytes = 0;
  #oldestMs: number | undefined;
  #newestMs: number | undefined;
  /**
   * The index removes a kind with its last dead letter, so the same kind may return as another
   * object.
   */
  readonly #kinds: Map<LetterKind, number> = new Map();

  add(
    letters: readonly IndexedLetter[],
    expiryMsOf: (letter: IndexedLetter) => number,
    nowMs: number,
  ): void {
    for (const letter of letters) {
      const { bytes, kind, lastFailureMs: ms } = letter;
      this.#expiring = withExpiring(
        this.#expiring,
        ms,
        expiryMsOf(letter),
        nowMs,
      );
      this.#count++;
      this.#bytes += bytes;
      if (this.#oldestMs === undefined || ms < this.#oldestMs) {
        this.#oldestMs = ms;
      }
      if (this.#newestMs === undefined || ms > this.#newestMs) {
        this.#newestMs = ms;
      }
      this.#kinds.set(kind, (this.#kinds.get(kind) ?? 0) + 1);
    }
  }

  stats(): LetterStats {
    const counts = new Map<string, LetterCount>();
    for (const [kind, count] of this.#kinds) {
      const { pipelineId, stageId, errorCode } = kind;
      const key = kindKey(kind);
      counts.set(key, {
        pipelineId,
        stageId,
        errorCode,
        count: count + (counts.get(key)?.count ?? 0),
      });
    }
    return {
      count: this.#count,
      bytes: this.#bytes,
      oldestMs: this.#oldestMs,
      newestMs: this.#newestMs,
      counts: [...counts.values()].sort((a, b) => b.count - a.count),
      ...this.#expiring && { expiring: this.#expiring },
    };
  }
}

/** Adds the dead letter to the sum if it expires soon. */
export function withExpiring(
  sum: ExpiringLetters | undefined,
  lastFailureMs: number,
  expiresAtMs: number,
  nowMs: number,
): ExpiringLetters | undefined {
  if (expiresAtMs === Infinity) return sum;
  const share = (expiresAtMs - lastFailureMs) * letterWarningShare;
  if (expiresAtMs - nowMs > Math.max(share, letterWarningMsMin)) return sum;
  const { count = 0, firstMs = Infinity } = sum ?? {};
  return { count: count + 1, firstMs: Math.min(firstMs, expiresAtMs) };
}
