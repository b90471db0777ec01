/**
 * The files that a source with too many files has read and closed. The cursor has only their spans.
 * Memory also has their bookmarks, so until a restart a closed file that grows is not repeated.
 */
import type { Log } from "../../base/log.ts";
import { digest } from "../shared/contract/digest.ts";
import {
  type Entry,
  type ListingWarnings,
  ReadSpans,
} from "../shared/files/read_spans.ts";
import type { FileSettings } from "./definition.ts";
import type { Bookmark } from "./file_cursor.ts";
import { createdMsOf } from "./file_identity.ts";
import type { FoundFile, Listing } from "./listing.ts";
import { reportSecondRead } from "./second_reads.ts";

type Content = Pick<FoundFile, "id" | "size" | "modifiedMs">;

interface Closed extends Entry {
  readonly size: number;
  readonly bookmark: Bookmark | undefined;
  /** True if a listing has found an earlier content of the file among the spans. */
  readonly wasRead: boolean;
}

export class ClosedFiles {
  readonly #spans: ReadSpans;
  #byId = new Map<string, Closed>();

  constructor(spans: string) {
    this.#spans = new ReadSpans(spans);
  }

  get text(): string {
    return this.#spans.text;
  }

  /** False until the first comparison. Until then, `has` can take a new file for a read one. */
  get isExact(): boolean {
    return this.#spans.isExact;
  }

  /** The time of the newest file, or -1. */
  get newestMs(): number {
    return this.#spans.toMs;
  }

  areAllIn(files: readonly Content[]): boolean {
    return files.filter((file) => this.has(file)).length >= this.#spans.count;
  }

  /** True if the sums show that each closed file is among these. It needs no comparison before. */
  areProvenBy(files: Iterable<Content>): boolean {
    const spans = new ReadSpans(this.text);
    for (const file of files) spans.see(this.#entryOf(file));
    spans.endListing();
    return spans.text === this.text;
  }

  /** The identities of the files. */
  keys(): Iterable<string> {
    return this.#byId.keys();
  }

  add(bookmark: Bookmark, size: number): void {
    const closed = { ...this.#entryOf({ ...bookmark, size }), bookmark };
    this.#byId.set(bookmark.id, closed);
    this.#spans.add(closed);
  }

  /** True if this content of the file was read. */
  has(file: Content): boolean {
    return this.text !== "" && this.#spans.has(this.#entryOf(file));
  }

  /** True if the file has no bookmark, but is old enough to have been closed before a restart. */
  mayHaveHad({ id, modifiedMs }: Content): boolean {
    const { toMs } = this.#spans;
    return toMs >= 0 && modifiedMs > toMs && !this.bookmarkOf(id) &&
      (this.#byId.get(id)?.wasRead || createdMsOf(id) <= toMs);
  }

  /** An earlier call has covered the `waiting` files. */
  reportRepeats(
    fresh: readonly FoundFile[],
    waiting: Listing["files"],
    settings: FileSettings,
    log: Log,
  ): void {
    const changed = fresh.filter((file) =>
      !waiting.has(file.id) && this.mayHaveHad(file)
    );
    if (changed.length === 0) return;
    reportSecondRead(
      settings,
      log,
      "Closed files may have changed: reading them from the start, which can repeat lines",
      { file: changed[0]!.path, count: changed.length },
    );
  }

  bookmarkOf(id: string): Bookmark | undefined {
    return this.#byId.get(id)?.bookmark;
  }

  /** Takes all matching files that the cursor does not name, and forgets the others. */
  async compare(files: AsyncIterable<FoundFile>): Promise<ListingWarnings> {
    const byId = new Map<string, Closed>();
    if (this.text !== "" || this.#byId.size > 0) {
      for await (const file of files) {
        const entry = this.#entryOf(file);
        this.#spans.see(entry);
        byId.set(file.id, entry);
      }
    }
    this.#byId = byId;
    return this.#spans.endListing();
  }

  #entryOf({ id, size, modifiedMs: ms }: Content): Closed {
    const known = this.#byId.get(id);
    if (known?.size === size && known.ms === ms) return known;
    const hash = parseInt(digest([`${id} ${size} ${ms}`]).slice(-12), 16);
    const wasRead = known !== undefined && this.#spans.has(known);
    return { ms, hash, size, bookmark: known?.bookmark, wasRead };
  }
}
