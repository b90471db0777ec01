/**
 * The cursor of a source with `topics`: `NAME=CURSOR` for each topic, with spaces between them. Each entry
 * is what a source of that one topic would store, so an edit between `topic` and `topics` keeps the place.
 */
import type { LogPlace } from "../../sdk/cursors/rewind.ts";

/** The cursors by the names of their topics. The cursor of a source with `topic` has the name "". */
export function cursorsIn(text = ""): Map<string, string> {
  return new Map(Array.from(
    text.matchAll(/(?:^| )(?:([\w.-]+)=)?(kafka:\S+)/g),
    ([, name = "", cursor]) => [name, cursor!],
  ));
}

/** The log of each topic is its origin, and the era is the leader's epoch. */
export function topicPlaces(text: string): LogPlace[] {
  return Array.from(
    text.matchAll(
      /(?<=^| )(?:[\w.-]+=)?(kafka:\S+)@(-?\d+)(?:~[\d.]+)?:(\d+)/g,
    ),
    ([part, log, epoch, offset]) => ({
      part,
      log: log!,
      number: BigInt(offset!),
      era: epoch === "-1" ? undefined : BigInt(epoch!),
    }),
  );
}

/** The cursor that may belong to this topic. Only its id can show that it does. */
export function cursorFor(
  cursors: ReadonlyMap<string, string>,
  name: string,
): string | undefined {
  return cursors.get(name) ?? cursors.get("");
}

type Change = readonly [name: string, cursor: string | undefined];

/** Leaves out the topics without a cursor. */
export function cursorsText(cursors: Iterable<Change>): string {
  return [...cursors].filter(([, cursor]) => cursor).map((entry) =>
    entry.join("=")
  ).join(" ") || "kafka:";
}

/** Each event in flight needs the cursors of all topics at its time. The events share a list of changes. */
export class TopicCursors {
  readonly #now: Map<string, string>;
  #changes: Change[];

  constructor(cursors: ReadonlyMap<string, string>) {
    this.#now = new Map(cursors);
    this.#changes = [...cursors];
  }

  get(name: string): string | undefined {
    return this.#now.get(name);
  }

  /** Without a cursor, the topic is removed. */
  set(name: string, cursor: string | undefined): void {
    if (this.#changes.length > 2 * this.#now.size) {
      this.#changes = [...this.#now];
    }
    this.#changes.push([name, cursor]);
    if (cursor) this.#now.set(name, cursor);
    else this.#now.delete(name);
  }

  /** Returns the function that makes the text of the present cursors, with one of them replaced. */
  textWith(name: string): (cursor: string | undefined) => string {
    const changes = this.#changes, { length } = changes;
    return (cursor) =>
      cursorsText(new Map(changes.slice(0, length)).set(name, cursor));
  }
}
