// Pure: no I/O, no clock, no randomness.
/**
 * Decides for the records of a new read whether a sink that has one of them may need it again. It may, if an older
 * record can land behind it: one whose parts all come again, or one that takes a changed way to the sink.
 */
import { mayReplace, type StagePlace } from "../../topology/places.ts";
import {
  endedText,
  hasPart,
  isHeld,
  noteOf,
  notesAt,
  type Passage,
  type Passages,
} from "./passage.ts";

/** Keeps the note that a branch has ended only where the sink cannot need the record again. */
export function inOrder(
  passages: Passages,
  goals: readonly StagePlace[],
): Passages {
  return goals.filter(({ stage }) => mayReplace(stage))
    .reduce(inOrderAt, passages);
}

/** Removes what the passages say about a sink that has got older records again, unless their branches have ended. */
export function withoutHolders(
  passages: Passages,
  sinks: readonly StagePlace[],
): Passages {
  return mapped(passages, (passage) => {
    const notes = sinks.flatMap((sink) => {
      const own = notesAt(passage, sink);
      const isKept = own.includes(endedText(sink)) || !isHeld(own);
      return isKept ? [] : own.map((text) => noteOf(sink, text));
    });
    return passage.difference(new Set(notes));
  });
}

/** Changes each passage once, so that equal passages stay one object. */
export function mapped(
  passages: Passages,
  change: (passage: Passage) => Passage | undefined,
): Passages {
  const changed = new Map<Passage, Passage | undefined>();
  return passages.map((it) => it && changed.getOrInsertComputed(it, change));
}

function inOrderAt(passages: Passages, sink: StagePlace): Passages {
  const ended = new Set([noteOf(sink, endedText(sink))]);
  const known = new Map<Passage | undefined, readonly string[]>();
  const notesOf = (passage: Passage | undefined) =>
    known.getOrInsertComputed(passage, () => notesAt(passage, sink));
  const isOwed = (passage: Passage | undefined) =>
    !isHeld(notesOf(passage)) && !passage?.isSupersetOf(ended);
  const indexOf = (test: (passage: Passage | undefined) => boolean) => {
    const index = passages.findIndex(test);
    return index < 0 ? passages.length : index;
  };
  const firstOwed = indexOf(isOwed);
  const firstPart = indexOf((it) => isOwed(it) && hasPart(notesOf(it)));
  const ifHeld = (change: (passage: Passage) => Passage) => (it: Passage) =>
    isHeld(notesOf(it)) ? change(it) : it;
  return [
    ...mapped(passages.slice(0, firstOwed), ifHeld((it) => it.union(ended))),
    ...passages.slice(firstOwed, firstPart),
    ...mapped(passages.slice(firstPart), ifHeld((it) => it.difference(ended))),
  ];
}
