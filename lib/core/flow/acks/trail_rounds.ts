/**
 * A reset for some sinks begins a new round of a running read, so a trail can have a record twice. The next read
 * brings it once. The later round then counts for the sinks of the reset, and the earlier one for the others.
 *
 *   record           1      2      3           4           5       the cursor is at 2, and book is down
 *   first round                    mail, log   mail, log   mail, log
 *   reset for mail   mail   mail   mail
 *   merged           mail   mail   mail, log   log         log
 */
import type { StagePlace } from "../../topology/places.ts";
import { notesAt, type Passage, type Passages } from "../dues/passage.ts";

/** Records in the order of their source. */
export interface PassedRecords {
  readonly prints: readonly number[];
  readonly passages: Passages;
}

export interface Round extends PassedRecords {
  /** For each record, the ids of the only sinks that it went to. */
  readonly chosen: readonly (readonly string[] | undefined)[];
}

export const nonePassed: PassedRecords = { prints: [], passages: [] };

/** Undefined if the rounds have the same records in different orders. `goals` are all goals of the source. */
export function withRound(
  earlier: PassedRecords,
  round: Round,
  goals: readonly StagePlace[],
): PassedRecords | undefined {
  const overlap = overlapOf(earlier.prints, round.prints);
  if (overlap === undefined) return undefined;
  const { start, shift, end } = overlap;
  const merged = round.passages.map((passage, at) => {
    const ids = round.chosen[at];
    if (ids === undefined) return passage;
    const own = notesAt(passage, goals.filter(isAmong(ids)));
    const before = at + shift < end ? earlier.passages[at + shift] : undefined;
    const others = withoutSinks(before, ids, goals);
    return unlessEmpty(own.union(others ?? own));
  });
  const ids = [...new Set(round.chosen)].flatMap((it) => it ?? []);
  return {
    prints: earlier.prints.slice(0, start)
      .concat(round.prints, earlier.prints.slice(end)),
    passages: earlier.passages.slice(0, start).concat(
      merged,
      earlier.passages.slice(end).map((it) => withoutSinks(it, ids, goals)),
    ),
  };
}

/** The passage of a record that the sinks with these ids must get again. */
export function withoutSinks(
  passage: Passage | undefined,
  ids: readonly string[],
  goals: readonly StagePlace[],
): Passage | undefined {
  const isChosen = isAmong(ids);
  return unlessEmpty(notesAt(passage, goals.filter((it) => !isChosen(it))));
}

function unlessEmpty(passage: Passage): Passage | undefined {
  return passage.size > 0 ? passage : undefined;
}

function isAmong(ids: readonly string[]): (place: StagePlace) => boolean {
  return ({ stage }) => ids.includes(stage.id);
}

/** The earlier records from `start` to before `end` come again. Each has an index in the round that is `shift` lower. */
interface Overlap {
  readonly start: number;
  readonly end: number;
  readonly shift: number;
}

function overlapOf(
  earlier: readonly number[],
  round: readonly number[],
): Overlap | undefined {
  const known = new Set(earlier);
  // The round has not reached the earlier records.
  if (!round.some((print) => known.has(print))) {
    return { start: 0, end: 0, shift: 0 };
  }
  const shifts = [
    ...placesOf(round, earlier),
    ...placesOf(earlier, round).filter((at) => at > 0).map((at) => -at),
  ];
  if (shifts.length !== 1) return undefined;
  const shift = shifts[0]!,
    end = Math.min(earlier.length, round.length + shift);
  return { start: Math.max(0, shift), end, shift };
}

/** The index in a trail of the first record of a read, or -1 if nothing may be skipped. `read` is its first batch. */
export function startIn(
  trail: readonly number[],
  read: readonly number[],
): number {
  const at = trail.indexOf(read[0]!);
  if (at === trail.lastIndexOf(read[0]!)) return at;
  const places = placesOf(read, trail);
  return places.length === 1 ? places[0]! : -1;
}

/** The first two indexes in `all` from which it agrees with `part`, until one of them ends. A record that was sent again has its print twice. */
function placesOf(part: readonly number[], all: readonly number[]): number[] {
  const agreesFrom = (start: number) =>
    part.every((print, at) => print === (all[start + at] ?? print));
  return all.keys().filter(agreesFrom).take(2).toArray();
}
