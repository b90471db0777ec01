// Pure: no I/O, no clock, no randomness.
/**
 * What a record had behind it at a stop or a move, in a form that can be stored and that outlasts an edit. It is a set
 * of notes. Each has the name of a stage and one of these texts:
 *
 *   way DIGEST       the record's branch to this goal has ended, on the way with this `wayDigest`
 *   part all         the sink has all of the record, on whatever way
 *   paths COUNT      it has that from so many paths, if they were several
 *   part some        the sink has a part
 *   order open       an older record may land behind it, so the sink may need it again
 *   key awaited      the dedupe stage has yet to remember its key
 *   path LINEAGE     the stage has the whole record from this path, or has stored it as a dead letter
 *   part 0           the same, for the only path to a stage before the sinks
 *   letter LINEAGE   the record is a dead letter, because the routes of the stage did not take it
 *
 * Release 0.3.0 knows `part all` and `part 0`, and ignores the others. At a sink, its `part 0` counts as `part all`.
 * Its `part N` and `lineage N` name a part by its place, and so count as `part some`.
 */
import { shortDigest } from "../../../base/short_digest.ts";
import {
  isSinkPlace,
  nextStages,
  pathsTo,
  placesIn,
  sinkTargetOf,
  type StagePlace,
  wayDigest,
} from "../../topology/places.ts";
import type { CompiledPipeline } from "../../topology/types.ts";
import { onlyPath } from "./dues.ts";

export type Passage = ReadonlySet<string>;

/** A passage for each record. Undefined if nothing is known. */
export type Passages = readonly (Passage | undefined)[];

/** Stands for the notes of a settled record, until the versions of its pipelines are known. */
export const settled: Passage = new Set(["settled"]);

export const Note = {
  All: "part all",
  Some: "part some",
  Whole: "part 0",
  OpenOrder: "order open",
  Awaited: "key awaited",
} as const;

/** What a passage says about a stage in its present version. */
export interface Said {
  /** True if the record's branch to it has ended on the present way. */
  readonly hasEnded: boolean;
  /** True if that has happened on any way. */
  readonly hasEverEnded: boolean;
  readonly hasAll: boolean;
  /** True if it has all or a part. */
  readonly hasAny: boolean;
  readonly isOrderOpen: boolean;
  readonly isAwaited: boolean;
  /** As in `Dues`. */
  readonly taken: readonly number[];
  readonly unrouted: readonly number[];
}

const names: WeakMap<StagePlace["stage"], string> = new WeakMap();

/** A stage's name is its id, and a digest of its pipeline and its target, whose options can have a secret. */
export function noteOf(place: StagePlace, text: string): string {
  const name = names.getOrInsertComputed(place.stage, ({ id }) => {
    const target = shortDigest(`${place.pipeline.id} ${sinkTargetOf(place)}`);
    return `${id} ${target}`;
  });
  return `${name} ${text}`;
}

export function endedNote(goal: StagePlace): string {
  return noteOf(goal, `way ${wayDigest(goal)}`);
}

/** The notes that a sink has all of a record. */
export function notesOfAll(sink: StagePlace): string[] {
  const paths = pathsTo(sink);
  return [Note.All, ...paths > 1 ? [`paths ${paths}`] : []]
    .map((text) => noteOf(sink, text));
}

export function isKnownTo030(note: string): boolean {
  return note.endsWith(` ${Note.All}`) || note.endsWith(` ${Note.Whole}`);
}

export function isOfLetterOrPath(note: string): boolean {
  return / (part 0|(path|letter) \S+)$/.test(note);
}

/** The notes about these stages. */
export function notesAt(
  passage: Passage | undefined,
  places: readonly StagePlace[],
): Passage {
  const starts = places.map((it) => noteOf(it, ""));
  return new Set(
    passage?.values().filter((it) =>
      starts.some((start) => it.startsWith(start))
    ),
  );
}

export function saidOf(passage: Passage | undefined, place: StagePlace): Said {
  const own = notesAt(passage, [place]), { length } = noteOf(place, "");
  const texts = [...own].map((it) => it.slice(length)), paths = pathsTo(place);
  const numbersOf = (word: string) =>
    texts.filter((it) => it.startsWith(`${word} `))
      .map((it) => Number(it.slice(word.length)));
  const isWhole = texts.includes(Note.Whole), isSink = isSinkPlace(place);
  // A further path can bring what the stage lacks.
  const counts = (path: number) => path !== onlyPath || paths === 1;
  return {
    hasEnded: own.has(endedNote(place)),
    hasEverEnded: texts.some((it) => it.startsWith("way ")),
    hasAll: (texts.includes(Note.All) || isWhole && isSink) &&
      paths <= Math.max(1, ...numbersOf("paths")),
    hasAny: texts.some((it) => /^(part|lineage) /.test(it)),
    isOrderOpen: texts.includes(Note.OpenOrder),
    isAwaited: texts.includes(Note.Awaited),
    taken: [...numbersOf("path"), ...isWhole && !isSink ? [onlyPath] : []]
      .filter(counts),
    unrouted: numbersOf("letter").filter(counts),
  };
}

/** A record can owe something to the last stages of a pipeline, and to its dedupe stages. */
export function goalsIn(pipeline: CompiledPipeline): StagePlace[] {
  const next = nextStages(pipeline);
  return placesIn(pipeline)
    .filter((it) => next[it.stage.index]!.length === 0 || isDedupe(it));
}

export function isDedupe({ stage }: StagePlace): boolean {
  return stage.selector.hosted?.kind === "dedupe";
}

/** The notes of a record that is settled in these pipelines. */
export function settledIn(pipelines: Iterable<CompiledPipeline>): Passage {
  const goals = [...pipelines].flatMap(goalsIn);
  return new Set([
    ...goals.map(endedNote),
    ...goals.filter((it) => !isDedupe(it)).flatMap(notesOfAll),
  ]);
}
