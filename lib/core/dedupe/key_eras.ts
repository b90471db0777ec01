// Pure: no I/O, no clock, no randomness.
/**
 * Decides which keys of a dedupe stage count for a record. A reset that moves a source back, and a restore, begin a new
 * era. The number of the era is mixed into each digest, so one table holds all eras, and no router has to delete keys.
 *
 *   era 0                      tickets 1 and 2 arrive, with a backup between them
 *   era 41 resets "api"        the records of "api" see only the keys of era 41, so both tickets pass again
 *                              the records of other sources also see the keys of era 0
 *   era 57 restores the backup all records see era 57, and era 0 up to the backup: ticket 2 passes, and ticket 1 does not
 *
 * A record belongs to the era in which it came from its source. So a record that was in flight at the reset stores no
 * key that would drop its resend.
 */
import type { Digest } from "./digest.ts";
import type { KeyTable } from "./key_table.ts";

/** The moment that a backup shows. */
export interface BackupMoment {
  /** The number of its last command. */
  readonly number: number;
  readonly atMs: number;
}

export interface KeyEra {
  /** The number of the command that began the era. No number is used twice. */
  readonly number: number;
  /** For a reset: the source ids of the records that it brings back. */
  readonly sourceIds?: readonly string[] | undefined;
  /** For a restore. */
  readonly backup?: BackupMoment | undefined;
}

/** The eras of a stage before its first reset or restore. Era 0 leaves digests as they are. */
export const firstEras: readonly KeyEra[] = [{ number: 0 }];

/** An era whose keys count if they were learned before `untilMs`. */
interface SeenEra {
  readonly number: number;
  readonly untilMs: number;
}

/** The keys that count for the records of one source and one era. */
export class SeenKeys {
  readonly #own: number;
  readonly #earlier: SeenEra[] = [];

  /** `eras` are in order. `takenAt` is the number of the last command before the records came from their source. */
  constructor(eras: readonly KeyEra[], sourceId: string, takenAt: number) {
    let at = Math.max(0, eras.findLastIndex((it) => it.number <= takenAt));
    this.#own = eras[at]!.number;
    let untilMs = Infinity;
    while (!eras[at]!.sourceIds?.includes(sourceId)) {
      const { backup } = eras[at]!;
      const last = backup?.number ?? Infinity;
      at = eras.slice(0, at).findLastIndex(({ number }) => number <= last);
      if (at < 0) break;
      untilMs = Math.min(untilMs, backup?.atMs ?? Infinity);
      this.#earlier.push({ number: eras[at]!.number, untilMs });
    }
  }

  /** The digest under which the records claim and store this key. */
  digestOf(key: Digest): Digest {
    return inEra(key, this.#own);
  }

  /** The owner of a key in the records' own era, or else in the latest era that counts. Undefined if the key is new. */
  ownerOf(table: KeyTable, key: Digest, nowMs: number): number | undefined {
    const owner = table.ownerOf(this.digestOf(key), nowMs);
    if (owner !== undefined) return owner;
    for (const { number, untilMs } of this.#earlier) {
      const entry = table.entryOf(inEra(key, number), nowMs);
      if (entry && nowMs - entry.ageMs < untilMs) return entry.owner;
    }
    return undefined;
  }
}

/** The result is stored, so it must never change. */
function inEra(key: Digest, number: number): Digest {
  if (number === 0) return key;
  return { a: key.a ^ number, b: key.b ^ number / 2 ** 32, c: key.c, d: key.d };
}
