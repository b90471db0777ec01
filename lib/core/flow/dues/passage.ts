// Pure: no I/O, no clock, no randomness.
/**
 * What a record had behind it at a stop or a move, in a form that can be stored and that outlasts an edit. It is a set
 * of notes. Each has the `stageName` and one of these:
 *
 *   way DIGEST       the record's branch to this goal has ended, on the way with this `wayDigest`
 *   part all         the sink has all of the record, on whatever way
 *   part some        the sink has a part
 *   part 0           the stage has the whole record, from its only path
 *   path LINEAGE     the same, from one of several paths
 *   letter PATH      the record is a dead letter, because the routes of the stage did not take it
 *
 * Release 0.3.0 knows `part all` and `part 0`, and ignores the others. It also wrote `part N` and `lineage N`, which
 * name a part by its place, and so count as `part some`.
 */
import { shortDigest } from "../../../base/short_digest.ts";
import {
  isSinkPlace,
  mayReplace,
  nextStages,
  placesIn,
  sinkTargetOf,
  type StagePlace,
  wayDigest,
} from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { closedExcept, type Dues, onlyPath, outside } from "./dues.ts";

export type Passage = ReadonlySet<string>;

/** A passage for each record. Undefined if nothing is known. */
export type Passages = readonly (Passage | undefined)[];

/** Stands for the passage of a settled record until the versions of its pipelines are known. */
export const settled: Passage = new Set(["settled"]);

export const hasAll = "part all";
export const hasSome = "part some";
export const hasWhole = "part 0";

const names: WeakMap<StagePlace["stage"], string> = new WeakMap();

/** The id of a stage, and a digest of its pipeline and its target, whose options can have a secret. */
function stageName(place: StagePlace): string {
  return names.getOrInsertComputed(place.stage, ({ id }) => {
    return `${id} ${
      shortDigest(`${place.pipeline.id} ${sinkTargetOf(place)}`)
    }`;
  });
}

export function noteOf(place: StagePlace, text: string): string {
  return `${stageName(place)} ${text}`;
}

/** The texts of the notes about a stage. */
export function notesAt(
  passage: Passage | undefined,
  place: StagePlace,
): string[] {
  const start = noteOf(place, "");
  return [...passage ?? []].filter((it) => it.startsWith(start))
    .map((it) => it.slice(start.length));
}

export function endedText(goal: StagePlace): string {
  return `way ${wayDigest(goal)}`;
}

/** The stages that a record can owe something: the last ones, and those that remember its key. */
export function goalsIn(pipeline: CompiledPipeline): StagePlace[] {
  const next = nextStages(pipeline);
  return placesIn(pipeline)
    .filter((it) => next[it.stage.index]!.length === 0 || isDedupe(it));
}

export function isDedupe({ stage }: StagePlace): boolean {
  return stage.selector.hosted?.kind === "dedupe";
}

/** The passage of a record that is settled in these pipelines. */
export function settledIn(pipelines: Iterable<CompiledPipeline>): Passage {
  const goals = [...pipelines].flatMap(goalsIn);
  return new Set([
    ...goals.map((it) => noteOf(it, endedText(it))),
    ...goals.filter((it) => !isDedupe(it)).map((it) => noteOf(it, hasAll)),
  ]);
}

/** What the passage says about these stages. Undefined if that is nothing. */
export function passageAt(
  passage: Passage | undefined,
  places: readonly StagePlace[],
): Passage | undefined {
  const notes = places
    .flatMap((it) => notesAt(passage, it).map((text) => noteOf(it, text)));
  return notes.length > 0 ? new Set(notes) : undefined;
}

/** True if the sink has all of the record. */
export function isHeld(notes: readonly string[]): boolean {
  return notes.includes(hasAll) || notes.includes(hasWhole);
}

/** True if the sink has a part of the record. */
export function hasPart(notes: readonly string[]): boolean {
  return !isHeld(notes) && notes.some((it) => /^(part|lineage) /.test(it));
}

export function duesOfPassage(
  passage: Passage,
  pipeline: CompiledPipeline,
): Dues {
  const holders = new Set<string>(), deduped = new Set<string>();
  const owed: number[] = [];
  for (const goal of goalsIn(pipeline)) {
    const { id, index } = goal.stage, notes = notesAt(passage, goal);
    if (isDedupe(goal) && notes.some((it) => it.startsWith("way "))) {
      deduped.add(id);
    } else if (!notes.includes(endedText(goal))) {
      if (isHeld(notes) && !mayReplace(goal.stage)) continue;
      if (isHeld(notes)) holders.add(id);
      owed.push(index);
    }
  }
  const closed = closedExcept(pipeline, owed);
  const isDone = ({ id, index }: StagePlace["stage"]) =>
    !owed.includes(index) &&
    closed.get(id)!.size === new Set(nextStages(pipeline)[index]).size;
  closed.set(
    outside,
    new Set(pipeline.sources.filter(isDone).map((it) => it.id)),
  );
  const pathsBy = (read: (note: string, place: StagePlace) => number[]) =>
    new Map(
      placesIn(pipeline).map((place) => [
        place.stage.id,
        notesAt(passage, place).flatMap((it) => read(it, place)),
      ]),
    );
  return {
    closed,
    holders,
    deduped,
    taken: pathsBy((note, place) =>
      note === hasWhole && !isSinkPlace(place)
        ? [onlyPath]
        : numberIn(note, "path ")
    ),
    unrouted: pathsBy((note) => numberIn(note, "letter ")),
  };
}

function numberIn(note: string, start: string): number[] {
  return note.startsWith(start) ? [Number(note.slice(start.length))] : [];
}
