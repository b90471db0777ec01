/** Gives new dead letters their ids and their room, and writes them. A repeated write stores none twice. */
import type { Clock } from "../../base/clock.ts";
import type { FailedRecord, LetterBounds } from "../flow/ports.ts";
import { headOf, type LetterHead } from "./letter.ts";
import type { LetterIds } from "./letter_id.ts";
import type { LetterIndex } from "./letter_index.ts";
import { storedExpiryMs } from "./letter_lifetime.ts";
import type { LetterNote } from "./letter_note.ts";
import {
  bodyOf,
  keepWrites,
  type LetterBody,
  storedBytes,
} from "./letter_record.ts";
import {
  LetterRoom,
  type LetterRoomBounds,
  type Refusal,
} from "./letter_room.ts";
import { recordFactsOf } from "./letter_search.ts";
import { joinRecords } from "./letter_source.ts";
import type { LetterWriter } from "./letter_writer.ts";

export interface LetterIntakeParts {
  readonly writer: LetterWriter;
  readonly clock: Clock;
  /** The contents of the KV. */
  readonly index: LetterIndex;
  readonly ids: LetterIds;
  readonly note: Pick<LetterNote, "generation">;
  readonly bounds: LetterRoomBounds;
}

/** The id of a dead letter, kept for repeated puts. */
interface Place {
  readonly id: string;
  readonly generation: number;
  kept: boolean;
}

/** A dead letter that is being written. */
interface Draft {
  readonly place: Place;
  readonly head: LetterHead;
  readonly body: LetterBody;
  readonly record: Uint8Array;
  /** The old body that this one replaces. */
  readonly old: LetterBody | undefined;
}

export class LetterIntake {
  /** The first failed part of each running replay, by the id of its held dead letter. */
  readonly replacements: Map<string, FailedRecord> = new Map();
  /** Gets each dead letter that its caller waits for, right after it is in the index. */
  onKept:
    | ((head: LetterHead, body: LetterBody, record: Uint8Array) => void)
    | undefined;
  readonly #parts: LetterIntakeParts;
  readonly #room: LetterRoom;
  readonly #places: WeakMap<FailedRecord, Place> = new WeakMap();

  constructor(parts: LetterIntakeParts) {
    this.#parts = parts;
    this.#room = new LetterRoom(parts.index, parts.bounds, parts.clock);
  }

  get isShut(): boolean {
    return this.#room.isShut;
  }

  /** Refuses new dead letters for this time. Resolves when the running writes are in the index. */
  async shut(ms: number): Promise<void> {
    this.#room.shut(ms);
    // A write ends after all earlier ones.
    if (this.#room.reserved.of().count > 0) await this.#parts.writer.write([]);
  }

  /** Gives a dead letter its generation before it is stored. Resolves when the next generation of the index is higher. */
  async number(letter: FailedRecord): Promise<void> {
    const { index, writer } = this.#parts;
    const { generation } = this.#placeOf(letter);
    // The commit stores the counter, and ends after the writes of lower generations.
    await writer.write([]);
    index.nextGeneration = Math.max(index.nextGeneration, generation + 1);
  }

  /**
   * Stores as many of the dead letters as there is room for. Resolves with their number, at least
   * one. Without `bounds`, only the limits of the store apply, and it stores all or none.
   * With `isRescue`, no limit applies.
   */
  async keep(
    letters: readonly FailedRecord[],
    bounds: LetterBounds | undefined,
    isRescue = false,
  ): Promise<number> {
    const { index, writer } = this.#parts;
    const { drafts, count, refusal } = this.#admit(letters, bounds, isRescue);
    try {
      if (refusal && (count === 0 || !bounds)) throw refusal;
      await writer.write(writesOf(drafts));
      for (const { head, body, record, place } of drafts) {
        index.add(head, body, recordFactsOf(record));
        place.kept = true;
        if (!isRescue) this.onKept?.(head, body, record);
      }
    } finally {
      for (const { head, body, old } of drafts) {
        if (old) continue;
        this.#room.reserved.remove(head.pipelineId, storedBytes(head, body));
      }
    }
    return count;
  }

  /** Assigns places to the dead letters, up to the first one without room. */
  #admit(
    letters: readonly FailedRecord[],
    bounds: LetterBounds | undefined,
    isRescue: boolean,
  ): {
    readonly drafts: readonly Draft[];
    readonly count: number;
    readonly refusal: Refusal;
  } {
    const { index, clock } = this.#parts;
    const drafts: Draft[] = [];
    for (const [count, letter] of letters.entries()) {
      if (letter.keptAs && index.get(letter.keptAs)) continue;
      const place = this.#placeOf(letter);
      if (place.kept) continue;
      const expiresAtMs = letter.expiresAtMs ??
        storedExpiryMs(letter.lastFailureMs, clock.nowMs(), bounds?.ageMsMax);
      if (this.#holdBack(letter, expiresAtMs)) {
        place.kept = true;
        continue;
      }
      const head = headOf(letter, place.id, expiresAtMs);
      const record = joinRecords(letter);
      const body = bodyOf(record.length, place.generation);
      const old = index.get(place.id)?.body;
      // A letter that is stored already stays, even if the limits are lower now.
      if (!old) {
        const { pipelineId } = head;
        const bytes = storedBytes(head, body);
        const refusal = bounds
          ? this.#room.refusalOfOne(pipelineId, bytes, bounds.recordsMax)
          : this.#room.refusalOfStore(bytes);
        if (refusal && !isRescue) {
          // It was not written before, so it gets its id now.
          this.#places.delete(letter);
          return { drafts, count, refusal };
        }
        this.#room.reserved.add(pipelineId, bytes);
      }
      drafts.push({ place, head, body, record, old });
    }
    return { drafts, count: letters.length, refusal: undefined };
  }

  /** True if the letter waits in memory. The original stays on the disk, because other parts may be in flight. */
  #holdBack(letter: FailedRecord, expiresAtMs: number): boolean {
    const { replayOf: id, record, sourceRecord } = letter;
    if (id === undefined || !this.#parts.index.isHeld(id)) return false;
    if (this.replacements.has(id)) return false;
    this.replacements.set(id, {
      ...letter,
      // The flow reuses the memory of a settled record.
      record: new Uint8Array(record),
      ...sourceRecord && { sourceRecord: new Uint8Array(sourceRecord) },
      replayOf: undefined,
      replaces: id,
      expiresAtMs,
    });
    return true;
  }

  #placeOf(letter: FailedRecord): Place {
    let place = this.#places.get(letter);
    if (place === undefined) {
      const { ids, clock, note } = this.#parts;
      const id = letter.replaces ?? letter.keptAs ?? ids.next(clock.nowMs());
      place = { id, generation: note.generation++, kept: false };
      this.#places.set(letter, place);
    }
    return place;
  }
}

function* writesOf(drafts: readonly Draft[]): ReturnType<typeof keepWrites> {
  for (const { head, body, record, old } of drafts) {
    yield* keepWrites(head, body, record, old);
  }
}
