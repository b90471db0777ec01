/**
 * The cursor of an `s3` source. New objects can have any key. They can also have an old time,
 * because a long upload has the time of its start. So the cursor names the newest objects that were
 * read, and has a time up to which all objects count as read.
 *
 * The cluster stores cursors, so later versions must read this form:
 * `s3:SCOPE TIME VERSION,VERSION,… [VERSION BYTE LINE]`. A version that ends with `!` was skipped, and
 * is unread whatever its time.
 */
import {
  objectsRemembered,
  objectsRememberedMax,
  objectsSkippedMax,
} from "../../limits.ts";
import { digest } from "../../parts/digest.ts";
import { beginning, type Position } from "../../../formats/row.ts";
import type { ListedObject } from "./bucket.ts";

/** Names one content of one key. It begins with the object's time. */
export function versionOf({ key, etag, modifiedMs }: ListedObject): string {
  return `${modifiedMs.toString(36)}-${digest([key, etag]).slice(0, 14)}`;
}

function skippedName(object: ListedObject): string {
  return `${versionOf(object)}!`;
}

export class ObjectCursor {
  readonly #scope: string;
  readonly #read: Set<string>;
  readonly #skipped: Set<string>;
  #readUpToMs: number;
  /** The object in which the stored cursor ends. */
  readonly #begun: Position & { readonly version: string };
  #text: string | undefined;

  /** `scope` names the objects to read. A cursor of another scope is ignored. */
  constructor(scope: readonly string[], cursor = "") {
    this.#scope = `s3:${digest(scope)}`;
    const [, time = "-1", read, version = "", byte, line] =
      cursor.startsWith(this.#scope) ? cursor.split(" ") : [];
    this.#readUpToMs = Number(time);
    const versions = read ? read.split(",") : [];
    this.#read = new Set(versions.filter((each) => !each.endsWith("!")));
    this.#skipped = new Set(versions.filter((each) => each.endsWith("!")));
    this.#begun = { version, byte: Number(byte), line: Number(line) };
  }

  /** The cursor between two objects. */
  get text(): string {
    return this.#text ??= `${this.#scope} ${this.#readUpToMs} ${
      [...this.#skipped, ...this.#read].join()
    }`;
  }

  /** Returns the cursors inside an object. Objects that are marked later do not change them. */
  textsIn(version: string): (position: Position) => string {
    const { text } = this;
    return ({ byte, line }) => text + ` ${version} ${byte} ${line}`;
  }

  isUnread(object: ListedObject): boolean {
    return object.modifiedMs > this.#readUpToMs
      ? !this.#read.has(versionOf(object))
      : this.#skipped.size > 0 && this.#skipped.has(skippedName(object));
  }

  /** Keeps an object unread while newer ones are read. Returns false if there are too many. */
  skip(object: ListedObject): boolean {
    if (this.#skipped.has(skippedName(object))) return true;
    if (this.#skipped.size >= objectsSkippedMax) return false;
    this.#skipped.add(skippedName(object));
    this.#text = undefined;
    return true;
  }

  /** Forgets the skipped objects that were deleted or overwritten. */
  keepSkipped(allUnread: readonly ListedObject[]): void {
    if (this.#skipped.size === 0) return;
    for (
      const name of this.#skipped.difference(
        new Set(allUnread.map(skippedName)),
      )
    ) {
      this.#skipped.delete(name);
      this.#text = undefined;
    }
  }

  startOf(version: string): Position {
    return version === this.#begun.version ? this.#begun : beginning;
  }

  /** Objects of one listing must be marked in the order of their times. */
  markRead(object: ListedObject): void {
    const newest = versionOf(object);
    if (this.#skipped.delete(`${newest}!`)) this.#text = undefined;
    if (this.#read.has(newest)) return;
    // Each batch in flight has a cursor. Texts that only grow share their memory.
    this.#text = this.text +
      (this.#read.size + this.#skipped.size > 0 ? "," : "") + newest;
    if (this.#read.add(newest).size <= objectsRememberedMax) return;
    for (const version of this.#read) {
      const ms = parseInt(version, 36);
      // Unread objects can have the same time as this one.
      if (this.#read.size <= objectsRemembered || ms >= object.modifiedMs) {
        break;
      }
      this.#text = undefined;
      this.#read.delete(version);
      this.#readUpToMs = Math.max(this.#readUpToMs, ms);
    }
  }
}
