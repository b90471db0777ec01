/** Keeps a `file` source from reading rows that a Delta table has only moved to other files. */
import type { ReadGap } from "../shared/contract/contract.ts";
import type { LostFiles, Progress } from "../shared/files/delta_rewrites.ts";
import { firstBookmark } from "./file_cursor.ts";
import type { FileFinder } from "./file_finder.ts";
import type { LakeListing } from "./file_lake.ts";
import type { FoundFile, Listing } from "./listing.ts";

type Known = Pick<
  FileFinder,
  "lake" | "open" | "parked" | "waiting" | "closed" | "loss" | "isSamePath"
>;

/** The files of Delta tables in one listing. */
export class TableFiles {
  readonly #known: Known;
  readonly #listing: Listing;
  readonly #byPath: ReadonlyMap<string, FoundFile>;
  readonly #lost: LostFiles | undefined;
  /** False if no file that a table has removed is among the closed files, whatever its time. */
  readonly #mayHaveClosedRemoved: boolean;
  #sent: readonly string[] = [];
  /** True if the comparison of the closed files can show that more copies were sent. */
  #isUnsure = false;

  /** An open file counts even after a vacuum. */
  constructor(known: Known, listing: LakeListing) {
    const { lake, open, parked, closed } = known;
    this.#known = known;
    this.#listing = listing;
    const all = lake.hasLogs
      ? [
        ...open.values().map(({ found }) => found),
        ...listing.removed,
        ...listing.files.values(),
      ]
      : [];
    this.#lost = lake.hasLogs ? lostFiles(known, all) : undefined;
    this.#mayHaveClosedRemoved = !lake.hasLogs || closed.isExact ||
      !closed.areProvenBy(
        listing.files.values()
          .filter(({ id }) => !open.has(id) && !parked.has(id)),
      );
    this.#byPath = new Map(
      all.filter(({ path }) => lake.isLogged(path)).map((it) => [it.path, it]),
    );
  }

  /** Yields the commits that change rows which were read, and returns the files to read. */
  async *choose(): AsyncGenerator<ReadGap, Listing> {
    const { copies, originals, sent, isSettled, gaps } = await this.#rewrites();
    yield* gaps;
    const known = this.#known;
    if (known.waiting.size === 0) known.loss = undefined;
    if (isSettled) this.#forgetRemoved();
    if (!isSettled && this.#byPath.size > 0) {
      known.loss ??= { ...firstBookmark("0-0"), modifiedMs: newestMsOf(known) };
    }
    const listing = this.#listing;
    this.#sent = sent;
    this.#isUnsure = originals.size > 0 && !known.closed.isExact;
    if (copies.size === 0) return listing;
    const files = [
      ...originals.values().map((path) => this.#byPath.get(path)!),
      ...listing.files.values().filter(({ path }) => !copies.has(path)),
    ];
    const byId = new Map(files.map((file) => [file.id, file]));
    return { ...listing, files: byId };
  }

  /** Counts each copy as read whose rows were sent. The closed files must have been compared before. */
  async closeCopies(): Promise<void> {
    const more = this.#isUnsure ? (await this.#rewrites()).sent : [];
    for (const path of new Set([...this.#sent, ...more])) {
      const file = this.#byPath.get(path);
      if (!file) continue;
      const { id, modifiedMs, size } = file;
      this.#known.closed.add({ ...firstBookmark(id), modifiedMs }, size);
    }
  }

  #forgetRemoved(): void {
    const { lake, open, parked, waiting } = this.#known;
    for (const [path, { id }] of this.#byPath) {
      if (!lake.isRemoved(path)) continue;
      open.get(id)?.close();
      for (const files of [open, parked, waiting]) files.delete(id);
    }
  }

  #rewrites(): ReturnType<Known["lake"]["rewrites"]> {
    const found = this.#byPath.entries()
      .map(([path, file]) => [path, this.#progressOf(file)] as const);
    return this.#known.lake.rewrites(new Map(found), this.#lost);
  }

  #progressOf(file: FoundFile): Progress {
    const { lake, open, parked, waiting, closed } = this.#known, { id } = file;
    const bookmark = open.get(id)?.bookmark ?? parked.get(id);
    if (bookmark) return bookmark.isOwed ? "begun" : "read";
    if (waiting.has(id)) return "begun";
    if (!closed.has(file)) return "unread";
    if (!this.#mayHaveClosedRemoved && lake.isRemoved(file.path)) {
      return "unread";
    }
    return closed.isExact ? "read" : "begun";
  }
}

function lostFiles(
  known: Known,
  found: readonly FoundFile[],
): LostFiles | undefined {
  const { lake, open, parked, closed, isSamePath } = known;
  const ids = new Set(found.map(({ id }) => id));
  const unnamed = found.filter(({ id }) => !open.has(id) && !parked.has(id));
  const hasAll = ids.isSupersetOf(parked) && closed.areAllIn(unnamed);
  if (hasAll || !isSamePath) return undefined;
  return { newestMs: newestMsOf(known), matches: (path) => lake.matches(path) };
}

function newestMsOf({ open, parked, closed }: Known): number {
  return [...parked.values(), ...open.values().map((it) => it.bookmark)]
    .reduce((ms, it) => Math.max(ms, it.modifiedMs), closed.newestMs);
}
