/**
 * An index of all dead letters in memory. It decides whether another one can be stored, and answers all queries that
 * do not need the contents. Each dead letter takes about 300 bytes, and their number is limited. Long queries run in
 * slices, so that other work is not blocked.
 */
import { OrderedTable } from "../cluster/state/ordered_table.ts";
import type { LetterCount, LetterFilter, LetterHead } from "./letter.ts";
import { expiryMsOf, type LetterAges } from "./letter_lifetime.ts";
import { reasonOf } from "./letter_reason.ts";
import { type LetterBody, storedBytes } from "./letter_record.ts";
import { LetterUsage } from "./letter_usage.ts";

/** Reasons whose dead letters share one text in memory. With more, the sharing starts again. */
const letterReasonsSharedMax = 1_000;

/** Data that many dead letters share, stored once. */
export interface LetterKind {
  readonly pipelineId: string;
  readonly stageId: string;
  readonly errorCode: string;
}

/** What the index knows about a record. Both fields are undefined until the record was read. */
export interface RecordFacts {
  /** Hash of the record's number, for searches. */
  readonly numberHash: number | undefined;
  readonly hasKey: boolean | undefined;
}

/** A dead letter without its contents. */
export interface IndexedLetter extends RecordFacts {
  readonly id: string;
  readonly kind: LetterKind;
  readonly reason: string;
  readonly lastFailureMs: number;
  /** As in `LetterHead`. */
  readonly expiresAtMs: number;
  readonly body: LetterBody;
  /** Its bytes in the store. */
  readonly bytes: number;
}

/** One slice of a query. */
export interface LetterSlice {
  readonly letters: readonly IndexedLetter[];
  /** Where to continue; undefined at the end. */
  readonly next: string | undefined;
}

interface Kind extends LetterKind {
  letters: number;
}

export class LetterIndex {
  readonly usage: LetterUsage = new LetterUsage();
  readonly #letters: OrderedTable<IndexedLetter> = new OrderedTable();
  readonly #kinds: Map<string, Kind> = new Map();
  readonly #reasons: Map<string, string> = new Map();
  readonly #held: Set<string> = new Set();
  readonly ageOf: LetterAges;
  /** Gets the id of each dead letter that is added, replaced or removed. */
  onChange: ((id: string) => void) | undefined;
  /** Higher than the generation of each dead letter that it has had, and of each replacement that is about to come. */
  nextGeneration = 1;

  constructor(ageOf: LetterAges) {
    this.ageOf = ageOf;
  }

  get count(): number {
    return this.#letters.size;
  }

  get bytes(): number {
    return this.usage.of().bytes;
  }

  /** Numbers by kind. Expired dead letters count until they are deleted. */
  get counts(): LetterCount[] {
    return Array.from(
      this.#kinds.values(),
      ({ letters, ...kind }) => ({ ...kind, count: letters }),
    );
  }

  /** The highest id; empty if there is none. */
  get lastId(): string {
    return this.#letters.lastKey ?? "";
  }

  get(id: string): IndexedLetter | undefined {
    return this.#letters.get(id);
  }

  /** Adds a dead letter, or replaces the one with its id. */
  add(head: LetterHead, body: LetterBody, facts?: RecordFacts): void {
    const { id, lastFailureMs, expiresAtMs } = head;
    const kind = this.#kindOf(head);
    kind.letters++;
    this.remove(id);
    const bytes = storedBytes(head, body);
    const letter = {
      id,
      kind,
      reason: this.#reasonOf(head),
      lastFailureMs,
      expiresAtMs,
      body,
      bytes,
      numberHash: facts?.numberHash,
      hasKey: facts?.hasKey,
    };
    this.#letters.set(id, letter);
    this.usage.add(kind.pipelineId, bytes);
    this.nextGeneration = Math.max(this.nextGeneration, body.generation + 1);
    this.onChange?.(id);
  }

  /** Removes a dead letter. Returns false if there was none. */
  remove(id: string): boolean {
    const letter = this.#letters.get(id);
    if (letter === undefined) return false;
    this.#letters.delete(id);
    const kind = letter.kind as Kind;
    if (--kind.letters === 0) this.#kinds.delete(kindKey(kind));
    this.usage.remove(kind.pipelineId, letter.bytes);
    this.onChange?.(id);
    return true;
  }

  /**
   * Holds a dead letter, so that it stays and nobody else holds it. False if it is missing or held.
   */
  hold(id: string): boolean {
    if (!this.#letters.has(id) || this.#held.has(id)) return false;
    this.#held.add(id);
    return true;
  }

  release(id: string): void {
    this.#held.delete(id);
  }

  get heldIds(): ReadonlySet<string> {
    return this.#held;
  }

  isHeld(id: string): boolean {
    return this.#held.has(id);
  }

  /**
   * Checks the next `most` dead letters after the id `after`, and returns those that match
   * `filter`. It ends early with `foundMax` of them.
   */
  slice(
    filter: LetterFilter,
    nowMs: number,
    after: string,
    most: number,
    foundMax = most,
  ): LetterSlice {
    const letters: IndexedLetter[] = [];
    let seen = 0;
    let last = after;
    const { ids } = filter;
    for (const letter of ids ? this.#among(ids, after) : this.after(after)) {
      if (seen++ === most || letters.length === foundMax) {
        return { letters, next: last };
      }
      last = letter.id;
      if (selects(filter, letter) && !this.#isOver(letter, nowMs)) {
        letters.push(letter);
      }
    }
    return { letters, next: undefined };
  }

  /** Infinity if the dead letter never expires. */
  expiryMsOf(letter: IndexedLetter): number {
    return expiryMsOf(letter, this.ageOf(letter.kind.pipelineId));
  }

  /** True if a pipeline with dead letters has a `max_age`. */
  get mayExpire(): boolean {
    return this.usage.counts().some(([id]) => this.ageOf(id) !== undefined);
  }

  /** The dead letters after this id, ascending. The index must not change during the iteration. */
  *after(after: string): Iterable<IndexedLetter> {
    for (const [id, letter] of this.#letters.entriesFrom(after)) {
      if (id !== after) yield letter;
    }
  }

  *#among(ids: readonly string[], after: string): Iterable<IndexedLetter> {
    for (const id of [...new Set(ids)].sort()) {
      const letter = id > after ? this.#letters.get(id) : undefined;
      if (letter) yield letter;
    }
  }

  /** True if the dead letter has expired, even if it is still stored. */
  isOver(id: string, nowMs: number): boolean {
    const letter = this.#letters.get(id);
    return letter === undefined || this.#isOver(letter, nowMs);
  }

  #isOver(letter: IndexedLetter, nowMs: number): boolean {
    return this.expiryMsOf(letter) <= nowMs && !this.#held.has(letter.id);
  }

  #reasonOf({ errorMessage }: LetterHead): string {
    const reason = reasonOf(errorMessage);
    if (this.#reasons.size >= letterReasonsSharedMax) this.#reasons.clear();
    if (!this.#reasons.has(reason)) this.#reasons.set(reason, reason);
    return this.#reasons.get(reason)!;
  }

  #kindOf({ pipelineId, stageId, errorCode }: LetterHead): Kind {
    const key = kindKey({ pipelineId, stageId, errorCode });
    let kind = this.#kinds.get(key);
    if (kind === undefined) {
      kind = { pipelineId, stageId, errorCode, letters: 0 };
      this.#kinds.set(key, kind);
    }
    return kind;
  }
}

function selects(
  filter: LetterFilter,
  { kind, lastFailureMs, hasKey }: IndexedLetter,
): boolean {
  const { pipelineId, stageId, errorCode, failedFromMs, failedBeforeMs } =
    filter;
  return (pipelineId === undefined || pipelineId === kind.pipelineId) &&
    (filter.isInReach?.(kind.pipelineId) ?? true) &&
    !(filter.skipsKeyless && hasKey === false) &&
    (stageId === undefined || stageId === kind.stageId) &&
    (errorCode === undefined || errorCode === kind.errorCode) &&
    (failedFromMs === undefined || lastFailureMs >= failedFromMs) &&
    (failedBeforeMs === undefined || lastFailureMs < failedBeforeMs);
}

/** Equal for equal kinds. */
export function kindKey(
  { pipelineId, stageId, errorCode }: LetterKind,
): string {
  return JSON.stringify([pipelineId, stageId, errorCode]);
}
