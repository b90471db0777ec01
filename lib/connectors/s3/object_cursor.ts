/**
 * The cursor of an `s3` source. New objects can have any key. They can also have an old time,
 * because a long upload has the time of its start. So the cursor names the newest objects that were
 * read, and has the older ones in `ReadSpans`.
 *
 * The cluster stores cursors, so later versions must read this form:
 * `s3:SCOPE[SPANS] TIME VERSION,VERSION,… [VERSION BYTE LINE]`. A version that ends with `!` was
 * skipped, and is unread. A stored cursor can lack SPANS. All objects up to TIME then count as read.
 * A version of no object stands for the objects that the spans have lost.
 */
import { beginning, type Position } from "../shared/formats/row.ts";
import { digest } from "../shared/contract/digest.ts";
import {
  type Entry,
  type ListingWarnings,
  ReadSpans,
} from "../shared/files/read_spans.ts";
import type { ListedObject } from "./bucket.ts";
import { bucketUrl, type S3SourceOptions } from "./definition.ts";
import { objectsSkippedMax } from "./limits.ts";

/** Objects that the cursor of an `s3` source names. Above the maximum, the oldest go into spans. */
const objectsRemembered = 2_000;
export const objectsRememberedMax = 2_500;

export function scopeOf(options: S3SourceOptions): string[] {
  const { path, prefix, suffix } = options;
  return [bucketUrl(options), prefix, suffix, ...path ? [path] : []];
}

/** Names one content of one key. It begins with the object's time. */
export function versionOf({ key, etag, modifiedMs }: ListedObject): string {
  return `${modifiedMs.toString(36)}-${digest([key, etag]).slice(0, 14)}`;
}

export function timeOf(version: string): number {
  return parseInt(version, 36);
}

function entryOf(version: string): Entry {
  return { ms: timeOf(version), hash: parseInt(version.slice(-12), 16) };
}

export interface ListingEnd {
  readonly warnings: ListingWarnings;
  /** The versions that were begun or skipped, and are gone. */
  readonly lost: readonly string[];
  /** False if the listing may have hidden unread objects. The next one shows them. */
  readonly wasExact: boolean;
}

export class ObjectCursor {
  readonly #scope: string;
  readonly #read: Set<string>;
  readonly #older: ReadSpans;
  readonly #skipped: Set<string>;
  /** The object in which the stored cursor ends, until it is read, skipped or gone. */
  #begun: Position & { readonly version: string } | undefined;
  /** The named versions that the present listing has. */
  readonly #seen = new Set<string>();
  /** The versions of `#read` that the last listing lacked. */
  #gone: ReadonlySet<string> = new Set();
  /** True if a listing lacked a begun object or an object of the spans. The cursor's text has no trace of such an object. */
  #hasDropped = false;
  #text: string | undefined;

  /** `scope` names the objects to read. A cursor of another scope is ignored. */
  constructor(scope: readonly string[], cursor = "", earlier?: ObjectCursor) {
    this.#scope = `s3:${digest(scope)}`;
    const [start = "", time = "-1", read, version, byte, line] =
      cursor.startsWith(this.#scope) ? cursor.split(" ") : [];
    const isOld = !start.includes(";") && Number(time) >= 0;
    this.#older = new ReadSpans(
      isOld ? ReadSpans.textUpTo(Number(time)) : start,
      earlier && earlier.#older,
    );
    const versions = read ? read.split(",") : [];
    this.#read = new Set(versions.filter((each) => !each.endsWith("!")));
    this.#skipped = new Set(
      versions.filter((each) => each.endsWith("!"))
        .map((each) => each.slice(0, -1)),
    );
    if (version) {
      this.#begun = { version, byte: Number(byte), line: Number(line) };
    }
  }

  /** The cursor between two objects. */
  get text(): string {
    const older = this.#older;
    return this.#text ??= `${this.#scope}${older.text} ${older.toMs} ${
      [...this.#skipped.values().map((each) => `${each}!`), ...this.#read]
        .join()
    }`;
  }

  /** The cursor at which a read continues. It can end inside an object. */
  get position(): string {
    const begun = this.#begun;
    return begun ? this.textsIn(begun.version)(begun) : this.text;
  }

  /** Returns the cursors inside an object. Objects that are marked later do not change them. */
  textsIn(version: string): (position: Position) => string {
    const { text } = this;
    return ({ byte, line }) => text + ` ${version} ${byte} ${line}`;
  }

  /** Notes an object of a listing, and returns true if it is unread. */
  see(object: ListedObject, isLeftover = false): boolean {
    const version = versionOf(object);
    if (this.hasRowsOf(version) || this.#skipped.has(version)) {
      this.#seen.add(version);
      return !this.#read.has(version);
    }
    return !this.#older.see(entryOf(version), isLeftover);
  }

  /** Forgets what the present listing has shown. */
  dropListing(): void {
    this.#seen.clear();
    this.#older.dropListing();
  }

  /** Ends a complete listing, and forgets the objects that were deleted or overwritten. */
  endListing(): ListingEnd {
    const { text, count, isExact: wasExact } = this.#older;
    const warnings = this.#older.endListing();
    const owed = new Set(this.#skipped);
    if (this.#begun) owed.add(this.#begun.version);
    const lost = [...owed.difference(this.#seen)];
    this.#gone = this.#read.difference(this.#seen);
    this.#hasDropped ||= this.#older.count < count ||
      lost.some((version) => this.hasRowsOf(version));
    this.#seen.clear();
    for (const version of lost) this.#forget(version);
    if (text !== this.#older.text) this.#text = undefined;
    return { warnings, lost, wasExact };
  }

  /** Keeps an object unread while newer ones are read. Returns false if there are too many. */
  skip(object: ListedObject): boolean {
    const version = versionOf(object);
    if (this.#skipped.has(version)) return true;
    if (this.#skipped.size >= objectsSkippedMax) return false;
    this.#skipped.add(version);
    this.#text = undefined;
    return true;
  }

  /** True if a part of this version was read. The cursor names only the newest objects. */
  hasRowsOf(version: string): boolean {
    return this.#read.has(version) || version === this.#begun?.version;
  }

  /** Undefined if the listings had all objects that were read. */
  get newestMsIfLacking(): number | undefined {
    if (this.#gone.size === 0 && !this.#hasDropped) return undefined;
    return Math.max(this.#older.toMs, ...this.#read.values().map(timeOf));
  }

  /**
   * Forgets each object that is gone or that its table has removed. A cursor with spans keeps the removed objects,
   * because they are still listed, and the sums must fit a listing.
   */
  forgetLeft(removed: readonly ListedObject[]): void {
    const listed = this.#older.count === 0 ? removed.map(versionOf) : [];
    for (const version of [...this.#gone, ...listed]) {
      if (this.#read.delete(version)) this.#text = undefined;
      this.#forget(version);
    }
    this.#gone = new Set();
    this.#hasDropped = false;
  }

  /** Makes the text lack an object until `forgetLeft`, if a listing has lacked one. */
  keepLoss(): void {
    if (!this.#hasDropped) return;
    const ms = Math.max(0, this.newestMsIfLacking!);
    this.#read.add(`${ms.toString(36)}-0`);
    this.#text = undefined;
    this.#hasDropped = false;
  }

  isBegun(object: ListedObject): boolean {
    return versionOf(object) === this.#begun?.version;
  }

  startOf(version: string): Position {
    return version === this.#begun?.version ? this.#begun : beginning;
  }

  markRead(object: ListedObject): void {
    const newest = versionOf(object);
    this.#forget(newest);
    if (this.#read.has(newest)) return;
    // Each batch in flight has a cursor. Texts that only grow share their memory.
    this.#text = this.text +
      (this.#read.size + this.#skipped.size > 0 ? "," : "") + newest;
    if (this.#read.add(newest).size <= objectsRememberedMax) return;
    const byTime = [...this.#read].sort((a, b) => timeOf(a) - timeOf(b));
    for (const version of byTime.slice(0, -objectsRemembered)) {
      this.#read.delete(version);
      this.#older.add(entryOf(version));
    }
    this.#text = undefined;
  }

  #forget(version: string): void {
    if (this.#skipped.delete(version)) this.#text = undefined;
    if (version === this.#begun?.version) this.#begun = undefined;
  }
}
