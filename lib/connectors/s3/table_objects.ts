/** Keeps an `s3` source from reading rows that a Delta table has only moved to other objects. */
import type { ReadGap } from "../shared/contract/contract.ts";
import type { LostFiles, Progress } from "../shared/files/delta_rewrites.ts";
import type { Lake } from "../shared/files/lake.ts";
import type { ListedObject } from "./bucket.ts";
import type { KeySelection } from "./key_selection.ts";
import type { ObjectCursor } from "./object_cursor.ts";

/** The objects of Delta tables in one listing. */
export class TableObjects {
  readonly #lake: Lake;
  readonly #cursor: ObjectCursor;
  readonly #objects = new Map<string, ListedObject>();
  readonly #progress = new Map<string, Progress>();
  readonly #selection: KeySelection;

  constructor(lake: Lake, cursor: ObjectCursor, selection: KeySelection) {
    this.#selection = selection;
    this.#lake = lake;
    this.#cursor = cursor;
  }

  /** Takes a matching object, also one that its table has removed. */
  see(object: ListedObject, isUnread: boolean): void {
    if (!this.#lake.isLogged(object.key)) return;
    const rest = this.#cursor.isBegun(object) ? "begun" : "unread";
    this.#objects.set(object.key, object);
    this.#progress.set(object.key, isUnread ? rest : "read");
  }

  /** Yields the commits that change rows which were read, and returns the objects to read in place of `unread`. */
  async *choose(
    unread: readonly ListedObject[],
  ): AsyncGenerator<ReadGap, readonly ListedObject[]> {
    const lake = this.#lake, cursor = this.#cursor, progress = this.#progress;
    const { copies, originals, sent, isSettled, gaps } = await lake.rewrites(
      progress,
      this.#lost(),
    );
    yield* gaps;
    const listed = (keys: readonly string[]) =>
      keys.flatMap((key) => this.#objects.get(key) ?? []);
    if (isSettled) {
      const known = [...progress.keys()]
        .filter((key) => progress.get(key) !== "unread");
      cursor.forgetLeft(listed(known.filter((key) => lake.isRemoved(key))));
    } else if (progress.size > 0) cursor.keepLoss();
    for (const object of listed(sent)) cursor.markRead(object);
    return [
      ...listed([...originals].filter((key) => progress.get(key) !== "read")),
      ...unread.filter(({ key }) => !copies.has(key)),
    ];
  }

  #lost(): LostFiles | undefined {
    const newestMs = this.#cursor.newestMsIfLacking;
    if (newestMs === undefined) return undefined;
    const { prefix, fits } = this.#selection;
    return { newestMs, matches: (key) => key.startsWith(prefix) && fits(key) };
  }
}
