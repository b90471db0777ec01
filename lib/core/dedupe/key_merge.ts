// Pure: no I/O, no clock, no randomness.
/** Joins the keys of another router with those of a table. Both are in the order of their times, and so is the result. */
import { dedupeChunkKeys } from "../limits.ts";
import { entryBytes, KeyTable, timeOfEntry } from "./key_table.ts";

/**
 * Builds a new table in steps, so that the old one can work between them. The last step also takes the
 * keys that the old table has got meanwhile, some of which `others` can have too. A full table keeps the newest keys of both routers.
 */
export function* mergedKeys(
  own: KeyTable,
  others: readonly Uint8Array[],
  nowMs: () => number,
): Generator<void, KeyTable> {
  const merged = new KeyTable(own.limits), { added } = own;
  merged.keepsExpired = own.keepsExpired;
  const a = new Entries(own.copies()), b = new Entries(others);
  merged.reserve(
    own.count +
      others.reduce((sum, { length }) => sum + length, 0) / entryBytes,
  );
  const chunk = new Uint8Array(dedupeChunkKeys * entryBytes);
  while (!a.isEmpty || !b.isEmpty) {
    let at = 0;
    for (; at < chunk.length && !(a.isEmpty && b.isEmpty); at += entryBytes) {
      (b.isEmpty || !a.isEmpty && a.timeMs <= b.timeMs ? a : b).moveTo(
        chunk,
        at,
      );
    }
    merged.loadNew(chunk.subarray(0, at), nowMs());
    yield;
  }
  for (const part of own.latest(own.added - added)) {
    merged.loadNew(part, nowMs());
  }
  return merged;
}

/** Reads entries one by one. */
class Entries {
  readonly #views: DataView[];
  #at = 0;

  constructor(parts: readonly Uint8Array[]) {
    this.#views = parts.filter(({ length }) => length > 0).map((part) =>
      new DataView(part.buffer, part.byteOffset, part.length)
    );
  }

  get isEmpty(): boolean {
    return this.#views.length === 0;
  }

  get timeMs(): number {
    return timeOfEntry(this.#views[0]!, this.#at);
  }

  moveTo(target: Uint8Array, at: number): void {
    const view = this.#views[0]!;
    for (let i = 0; i < entryBytes; i++) {
      target[at + i] = view.getUint8(this.#at++);
    }
    if (this.#at < view.byteLength) return;
    this.#views.shift();
    this.#at = 0;
  }
}
