// Pure: no I/O, no clock, no randomness.
/** Writes the passage of a record. A branch that has ended is done, whatever has ended it. */
import {
  haveSameIds,
  isSameSink,
  isSinkPlace,
  pathsTo,
  type StagePlace,
} from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { Mark, type Receipt } from "../acks/receipts.ts";
import { aheadOf, type Branch, onlyPath } from "./dues.ts";
import {
  endedNote,
  goalsIn,
  isDedupe,
  isOfLetterOrPath,
  Note,
  noteOf,
  notesAt,
  notesOfAll,
  type Passage,
  settled,
} from "./passage.ts";
import { proofsIn, wasKeptFrom } from "./proofs.ts";

/** Where a record is. */
export interface Standing {
  /** The versions in which all branches have ended that are not listed here. */
  readonly pipelines: readonly CompiledPipeline[];
  readonly branches: readonly Branch[];
  /** The dedupe stages that it has passed, and that would have remembered its key. */
  readonly awaitedAt: readonly StagePlace[];
  readonly receipts: readonly Receipt[];
  /** What it had behind it when it came. */
  readonly inherited: Passage | undefined;
}

/** Undefined if the record has nothing behind it. */
export function passageNow(standing: Standing): Passage | undefined {
  const { pipelines, branches, awaitedAt, receipts, inherited } = standing;
  const { open, holders, again } = aheadOf(branches);
  const { whole, givers } = proofsIn(receipts, again);
  const withParts = receipts
    .filter(({ giver, mark }) => mark === Mark.Part && isSinkPlace(giver));
  const notes = new Set([
    ...new Set(inherited).difference(notesAt(inherited, again)),
    ...withParts.map(({ giver }) => noteOf(giver, Note.Some)),
    ...whole.map(wholeNote),
  ]);
  const isAmong = (places: readonly StagePlace[], goal: StagePlace) =>
    places.some((it) => haveSameIds(it, goal));
  const ended = pipelines.flatMap(goalsIn)
    .filter((goal) => !isAmong([...open, ...holders, ...awaitedAt], goal));
  for (const goal of ended) {
    notes.delete(noteOf(goal, isDedupe(goal) ? Note.Awaited : Note.OpenOrder));
    notes.add(endedNote(goal));
    const hasAll = givers.some((it) => isSameSink(it, goal)) &&
      !wasKeptFrom(receipts, goal);
    if (hasAll) { for (const note of notesOfAll(goal)) notes.add(note); }
  }
  if (notes.size === 0) return undefined;
  return notes.union(new Set(awaitedAt.map((it) => noteOf(it, Note.Awaited))));
}

/** If a settled record comes again, it must not become the same dead letter. */
export function passageOfSettled(
  { receipts, inherited }: Pick<Standing, "receipts" | "inherited">,
): Passage {
  const notes = [
    ...inherited?.values().filter(isOfLetterOrPath) ?? [],
    ...receipts.filter(({ giver, mark }) => giver.isLetter && mark > Mark.Part)
      .map(wholeNote),
  ];
  return settled.union(new Set(notes));
}

function wholeNote({ giver, mark }: Receipt): string {
  const path = pathsTo(giver) > 1 ? mark : onlyPath;
  if (giver.isUnrouted) return noteOf(giver, `letter ${path}`);
  if (path !== onlyPath || giver.isLetter && isSinkPlace(giver)) {
    return noteOf(giver, `path ${path}`);
  }
  return noteOf(giver, giver.isLetter ? Note.Whole : Note.All);
}
