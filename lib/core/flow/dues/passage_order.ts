// Pure: no I/O, no clock, no randomness.
/**
 * Decides for the records of a read whether a sink that has one of them may need it again. It may, if an older record
 * can land behind it. That happens if all parts of the older record come again, or if its way to the sink has changed.
 */
import { mayReplace, type StagePlace } from "../../topology/places.ts";
import {
  endedNote,
  isKnownTo030,
  Note,
  noteOf,
  notesAt,
  type Passage,
  type Passages,
  type Said,
  saidOf,
} from "./passage.ts";
import { stateOf } from "./passage_dues.ts";

export function inOrder(
  passages: Passages,
  goals: readonly StagePlace[],
): Passages {
  return goals.filter(({ stage }) => mayReplace(stage))
    .reduce(inOrderAt, passages);
}

/** These sinks have got older records again. Nobody knows the keys of the records that are not read yet. */
export function withoutHolders(
  passages: Passages,
  sinks: readonly StagePlace[],
): Passages {
  return mapped(passages, (passage) => {
    const holders = sinks
      .filter((it) => stateOf(it, saidOf(passage, it)) === "holds");
    return passage.difference(notesAt(passage, holders));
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
  const known = new Map<Passage | undefined, Said>();
  const said = (passage: Passage | undefined) =>
    known.getOrInsertComputed(passage, () => saidOf(passage, sink));
  const firstLacking = (test: (said: Said) => boolean) => {
    const index = passages
      .findIndex((it) => stateOf(sink, said(it)) === "lacks" && test(said(it)));
    return index < 0 ? passages.length : index;
  };
  const firstOwed = firstLacking(() => true);
  // A record that has only waited was passed by none with its key.
  const firstLate = firstLacking((it) => it.hasAny || it.hasEverEnded);
  const isOpen = new Set([noteOf(sink, Note.OpenOrder)]);
  const done = (passage: Passage) =>
    stateOf(sink, said(passage)) === "holds"
      ? passage.difference(isOpen).add(endedNote(sink))
      : passage;
  // Release 0.3.0 would skip the record.
  const doubted = (passage: Passage) =>
    said(passage).hasEnded && said(passage).hasAny
      ? passage.union(isOpen).difference(
        new Set(notesAt(passage, [sink]).values().filter(isKnownTo030)),
      )
      : passage;
  return [
    ...mapped(passages.slice(0, firstOwed), done),
    ...passages.slice(firstOwed, firstLate),
    ...mapped(passages.slice(firstLate), doubted),
  ];
}
