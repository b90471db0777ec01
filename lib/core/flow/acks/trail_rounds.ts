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
  const first = round.findIndex((print) => known.has(print));
  // The round has not reached the earlier records.
  if (first < 0) return { start: 0, end: 0, shift: 0 };
  const start = earlier.indexOf(round[first]!), shift = start - first;
  const end = Math.min(earlier.length, round.length + shift);
  const isSame = earlier.slice(start, end)
    .every((print, at) => print === round[first + at]);
  return isSame && (start === 0 || first === 0)
    ? { start, end, shift }
    : undefined;
}
