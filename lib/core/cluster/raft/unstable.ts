/**
 * The part of the log that is not known to be durable: entries at the end, and a snapshot that is
 * being installed. Entries that were handed out to be stored are "in progress" until they are
 * reported durable. If such an entry is replaced, the new entry stays here, because storage may
 * still have the old one.
 */
import { invariant } from "../../../base/invariant.ts";
import type { Entry, Snapshot } from "./types.ts";
import { countWithin } from "./entry_size.ts";

const none: readonly Entry[] = [];

/** Entries and a snapshot that are not durable yet. */
export class Unstable {
  /** Index of the first entry here. All entries before it are durable or in the snapshot. */
  #offset: number;
  /** Entries before this index were handed out. */
  #inProgress: number;
  #entries: Entry[] = [];
  #snapshot: Snapshot | undefined = undefined;
  #snapshotInProgress = false;

  constructor(offset: number) {
    this.#offset = offset;
    this.#inProgress = offset;
  }

  get offset(): number {
    return this.#offset;
  }

  /** Index of the last entry, or of the snapshot. Undefined if everything is durable. */
  get lastIndex(): number | undefined {
    if (this.#entries.length > 0) {
      return this.#offset + this.#entries.length - 1;
    }
    return this.#snapshot?.index;
  }

  /** The snapshot, even if it was handed out. */
  get snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  get hasEntries(): boolean {
    return this.#entries.length > 0;
  }

  get hasNext(): boolean {
    return this.#inProgress < this.#offset + this.#entries.length;
  }

  /** The term at `index`, if it is known here. */
  term(index: number): number | undefined {
    if (index >= this.#offset) return this.#entries[index - this.#offset]?.term;
    return this.#snapshot?.index === index ? this.#snapshot.term : undefined;
  }

  /** Entries that were not handed out yet. */
  nextEntries(): readonly Entry[] {
    if (!this.hasNext) return none;
    return this.#entries.slice(this.#inProgress - this.#offset);
  }

  /** The snapshot, if it was not handed out yet. */
  nextSnapshot(): Snapshot | undefined {
    return this.#snapshotInProgress ? undefined : this.#snapshot;
  }

  /** Notes that everything here was handed out. */
  acceptInProgress(): void {
    this.#inProgress = this.#offset + this.#entries.length;
    this.#snapshotInProgress = this.#snapshot !== undefined;
  }

  /**
   * Removes the entries up to `index`, because they are durable. If the entry at `index` has
   * another term, it was replaced, and the new entry is not durable yet. Returns false if nothing
   * was removed.
   */
  stableTo(index: number, term: number): boolean {
    if (index < this.#offset || this.term(index) !== term) return false;
    const done = index + 1 - this.#offset;
    this.#entries = done === this.#entries.length
      ? []
      : this.#entries.slice(done);
    this.#offset = index + 1;
    this.#inProgress = Math.max(this.#inProgress, this.#offset);
    return true;
  }

  /** Removes the snapshot at `index`, because it is durable. A newer snapshot stays. */
  stableSnapshotTo(index: number): void {
    if (this.#snapshot?.index !== index) return;
    this.#snapshot = undefined;
    this.#snapshotInProgress = false;
  }

  /** Replaces all entries by a snapshot. */
  restore(snapshot: Snapshot): void {
    this.#offset = snapshot.index + 1;
    this.#inProgress = this.#offset;
    this.#entries = [];
    this.#snapshot = snapshot;
    this.#snapshotInProgress = false;
  }

  /** Appends entries. They replace all entries from the first one's index on. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const from = entries[0]!.index;
    const end = this.#offset + this.#entries.length;
    invariant(from <= end, "entries were appended after a gap");
    if (from < end || from < this.#offset) {
      const kept = Math.max(0, from - this.#offset);
      this.#entries = this.#entries.slice(0, kept);
      this.#offset = Math.min(this.#offset, from);
      this.#inProgress = Math.min(this.#inProgress, from);
    }
    for (const entry of entries) this.#entries.push(entry);
  }

  /**
   * Entries from `lo` to before `hi`, within `maxBytes` but at least one. All of them must be here.
   */
  slice(lo: number, hi: number, maxBytes: number): readonly Entry[] {
    const start = lo - this.#offset;
    const end = hi - this.#offset;
    const count = countWithin(this.#entries, start, end, maxBytes);
    return this.#entries.slice(start, start + count);
  }
}
