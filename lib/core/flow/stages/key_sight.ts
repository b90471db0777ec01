// Pure: no I/O, no clock, no randomness.
/** Finds the keys that count for each record of a dedupe stage (`key_eras.ts`). Neighbouring records share the result. */
import { firstEras, type KeyEra, SeenKeys } from "../../dedupe/key_eras.ts";
import type { Origin } from "../acks/ack_tracker.ts";

export class KeySight {
  readonly #readEras: () => readonly KeyEra[];
  #eras: readonly KeyEra[] = firstEras;
  #sourceId = "";
  #takenAt = 0;
  #seen: SeenKeys | undefined;

  constructor(readEras: () => readonly KeyEra[] = () => firstEras) {
    this.#readEras = readEras;
  }

  /** Call it for each batch. */
  lookAtEras(): void {
    this.#eras = this.#readEras();
    this.#seen = undefined;
  }

  of({ batch: { ids, takenAt = Infinity }, place }: Origin): SeenKeys {
    const sourceId = ids.sourceIds[place]!;
    if (sourceId !== this.#sourceId || takenAt !== this.#takenAt) {
      this.#seen = undefined;
    }
    this.#sourceId = sourceId;
    this.#takenAt = takenAt;
    return this.#seen ??= new SeenKeys(this.#eras, sourceId, takenAt);
  }
}
