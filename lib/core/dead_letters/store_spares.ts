/** The store's part in spares: it copies its own dead letters, and adopts those of a store that is gone. */
import { log } from "../../base/log.ts";
import { RecordError } from "../cluster/store/record.ts";
import { StorageError } from "../cluster/store/storage_error.ts";
import type { FailedRecord } from "../flow/ports.ts";
import { lettersAtOnceMax } from "../limits.ts";
import type { EndedLetters } from "./ended_letters.ts";
import type { LetterHead } from "./letter.ts";
import type { IndexedLetter, LetterIndex } from "./letter_index.ts";
import type { LetterIntake } from "./letter_intake.ts";
import { expiryMsOf } from "./letter_lifetime.ts";
import type { LetterNote } from "./letter_note.ts";
import { type LetterReader, portions } from "./letter_reader.ts";
import { decodeHead, encodeWhole } from "./letter_record.ts";
import { joinRecords, splitRecords } from "./letter_source.ts";
import type { LetterWriter } from "./letter_writer.ts";
import type { Spare, SpareStore, StoredSpare } from "./spare_store.ts";

export interface StoreSparesParts {
  readonly index: LetterIndex;
  readonly note: LetterNote;
  readonly spareStore: SpareStore;
  readonly ended: EndedLetters;
  readonly writer: LetterWriter;
  readonly reader: LetterReader;
  readonly intake: LetterIntake;
  /** All dead letters, also expired ones. */
  readonly slices: () => AsyncIterable<readonly IndexedLetter[]>;
  /** Deletes held dead letters. */
  readonly remove: (letters: readonly IndexedLetter[]) => Promise<void>;
  /** What has expired by this time may be deleted. */
  readonly expiryMs: () => number;
}

type Lifetime = Pick<
  LetterHead,
  "pipelineId" | "lastFailureMs" | "expiresAtMs"
>;

export interface SpareFollower {
  /** The ids of the changed dead letters. A new one comes with its spare, which saves a read. */
  readonly changed: Map<string, Spare | undefined>;
}

export class StoreSpares {
  readonly spareStore: SpareStore;
  readonly index: Pick<LetterIndex, "get" | "nextGeneration" | "ageOf">;
  readonly slices: StoreSparesParts["slices"];
  readonly #parts: StoreSparesParts;
  /** Undefined for a damaged spare. */
  readonly #lifetimes: WeakMap<StoredSpare, Lifetime | undefined> =
    new WeakMap();

  constructor(parts: StoreSparesParts) {
    this.#parts = parts;
    this.spareStore = parts.spareStore;
    this.index = parts.index;
    this.slices = parts.slices;
  }

  /** The name under which another router holds the spares of this store. Empty if there is none. */
  get lot(): string {
    return this.#parts.note.lot;
  }

  /** The next commit stores it. */
  set lot(lot: string) {
    this.#parts.note.lot = lot;
  }

  /** Resolves when the name of the lot is on the disk. */
  storeLot(): Promise<void> {
    return this.#parts.writer.write([]);
  }

  /** Tells only this follower of each change from now on. */
  follow(follower: SpareFollower | undefined): void {
    const { index, intake } = this.#parts;
    index.onChange = follower && ((id) => follower.changed.set(id, undefined));
    intake.onKept = follower && ((head, { generation }, record) => {
      const { id } = head, bytes = encodeWhole(head, record);
      follower.changed.set(id, { id, generation, bytes });
    });
  }

  /** Undefined if the dead letter was deleted meanwhile, or is damaged. */
  async spareOf(letter: IndexedLetter): Promise<Spare | undefined> {
    const { id, body: { generation } } = letter;
    const [read] = await this.#parts.reader.read([letter]);
    if (read instanceof StorageError) {
      log.error("A damaged dead letter gets no spare", { id, error: read });
      return undefined;
    }
    if (!read) return undefined;
    return { id, generation, bytes: encodeWhole(read, joinRecords(read)) };
  }

  /** Stores these spares as dead letters, whatever the limits are, and deletes them. */
  async adopt(
    lot: string,
    ids: readonly string[],
    onDamage: () => Promise<void>,
  ): Promise<void> {
    const { index, intake, spareStore } = this.#parts;
    const { spares } = spareStore.lots.get(lot) ?? {};
    const sized = ids.map((id) => ({ id, bytes: spares!.get(id)!.bytes }));
    for (const portion of portions(sized, lettersAtOnceMax)) {
      const some = portion.map(({ id }) => id);
      const read = await Promise.all(some.map((id) => this.#letterOf(lot, id)));
      if (read.includes(undefined)) await onDamage();
      await intake.keep(read.flatMap((each) => each ?? []), undefined, true);
      // If one were discarded before its spare is deleted, a crash could bring it back.
      const held = some.filter((id) => index.hold(id));
      try {
        await spareStore.change(lot, { deleted: some });
      } finally {
        for (const id of held) index.release(id);
      }
    }
  }

  /** Those of these spares that have outlasted the `max_age` of their pipeline. Each spare is read once. */
  async expired(lot: string, ids: readonly string[]): Promise<string[]> {
    const expired: string[] = [];
    for (const id of ids) {
      const lifetime = await this.#lifetimeOf(lot, id);
      if (lifetime === undefined) continue;
      const endMs = expiryMsOf(lifetime, this.index.ageOf(lifetime.pipelineId));
      if (endMs <= this.#parts.expiryMs()) expired.push(id);
    }
    return expired;
  }

  /** Deletes the dead letters that another router has adopted. Resolves with their number. */
  async dropBelow(generation: number): Promise<number> {
    const { index, slices, remove } = this.#parts;
    let dropped = 0;
    for await (const letters of slices()) {
      const adopted = letters.filter(({ id, body }) =>
        body.generation < generation && index.hold(id)
      );
      await remove(adopted);
      dropped += adopted.length;
    }
    return dropped;
  }

  /** True if a spare with this id needs no adoption. The dead letters of a shut store are moving away, so they do not count. */
  isKnown(id: string): boolean {
    const { index, intake, ended } = this.#parts;
    return index.get(id) !== undefined && !intake.isShut || ended.has(id);
  }

  async #lifetimeOf(lot: string, id: string): Promise<Lifetime | undefined> {
    const spare = this.spareStore.lots.get(lot)?.spares.get(id);
    if (spare === undefined) return undefined;
    if (this.#lifetimes.has(spare)) return this.#lifetimes.get(spare);
    const letter = await this.#letterOf(lot, id);
    const lifetime = letter && {
      pipelineId: letter.pipelineId,
      lastFailureMs: letter.lastFailureMs,
      expiresAtMs: letter.expiresAtMs,
    };
    this.#lifetimes.set(spare, lifetime);
    return lifetime;
  }

  async #letterOf(
    lot: string,
    id: string,
  ): Promise<FailedRecord & Lifetime | undefined> {
    try {
      const { head, inline } = decodeHead(
        await this.spareStore.read(lot, id),
        id,
      );
      const records = splitRecords(inline);
      return { ...head, ...records, replayOf: undefined, keptAs: id };
    } catch (error) {
      if (error instanceof RecordError) return undefined;
      throw error;
    }
  }
}
