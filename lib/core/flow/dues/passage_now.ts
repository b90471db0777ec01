// Pure: no I/O, no clock, no randomness.
/** Writes the passage of a record that is not settled. A branch that has ended is done, whatever has ended it. */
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
  endedText,
  goalsIn,
  hasAll,
  hasSome,
  hasWhole,
  isDedupe,
  isHeld,
  noteOf,
  notesAt,
  type Passage,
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
  const notes = new Set(inherited),
    { whole, givers } = proofsIn(receipts, again);
  for (const sink of again) {
    for (const text of [hasAll, hasWhole]) notes.delete(noteOf(sink, text));
  }
  for (const { giver, mark } of receipts) {
    if (mark === Mark.Part && isSinkPlace(giver)) {
      notes.add(noteOf(giver, hasSome));
    }
  }
  for (const it of whole) {
    notes.add(noteOf(it.giver, wholeText(it)));
  }
  const isAmong = (places: readonly StagePlace[], goal: StagePlace) =>
    places.some((it) => haveSameIds(it, goal));
  for (const goal of pipelines.flatMap(goalsIn)) {
    if (isAmong(open, goal) || isAmong(awaitedAt, goal)) continue;
    if (!isAmong(holders, goal)) notes.add(noteOf(goal, endedText(goal)));
    const hasIt = isHeld(notesAt(notes, goal)) ||
      givers.some((it) => isSameSink(it, goal)) &&
        !wasKeptFrom(receipts, goal);
    if (hasIt && !isDedupe(goal)) notes.add(noteOf(goal, hasAll));
  }
  return notes.size > 0 ? notes : undefined;
}

function wholeText({ giver, mark }: Receipt): string {
  const isJoin = pathsTo(giver) > 1;
  if (giver.isUnrouted) return `letter ${isJoin ? mark : onlyPath}`;
  return isJoin ? `path ${mark}` : hasWhole;
}
