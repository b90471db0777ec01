// Pure: no I/O, no clock, no randomness.
/** Reads the position, the table and the notice of each record from its metadata. */
import { textIn } from "../../../../../proto/text_cache.ts";
import { isText, sameRange } from "../../../../base/same_bytes.ts";
import type {
  BatchView,
  EntryVisitor,
} from "../../../../core/records/batch_view.ts";
import { constant } from "../../../../core/records/byte_writer.ts";
import {
  type CascadeNotice,
  changeEntry,
  type Notice,
  type SourceTable,
} from "../../../../core/records/table_change.ts";

/** Belongs to one batch. A row of a known table allocates nothing. */
export class ChangeReader {
  /** The same object for all records of the batch that have the same description. */
  table!: SourceTable;
  isCopied = false;
  /** True if the transaction of the record may go on. */
  isOpen = false;
  notice: Notice | undefined;
  /** This notice is a change, so it is not in `notice`. */
  cascade: CascadeNotice | undefined;
  /** The digits of the position start here in the bytes of the batch. */
  positionAt = 0;
  /** By the hash of their text. A text whose hash is taken gets the next number. */
  readonly #tables = new Map<number, KnownTable>();
  #known: KnownTable | undefined;
  #hasTable = false;
  /** The record whose entries were parsed last, if it is a copied row. The rest of its chunk repeats them. */
  #copiedRow = -1;

  constructor(readonly batch: BatchView) {}

  /** Moves to record `i`. Returns false if it lacks a position or a table. Throws for malformed JSON. */
  read(i: number): boolean {
    if (this.#copiedRow < 0 || !this.batch.hasSameEnd(i, this.#copiedRow)) {
      this.#copiedRow = -1;
      this.positionAt = 0;
      this.isCopied = this.isOpen = this.#hasTable = false;
      this.notice = this.cascade = undefined;
      this.batch.eachEntry(i, this.#visit);
      if (this.isCopied) this.#copiedRow = i;
    }
    return this.#hasTable && this.positionAt > 0;
  }

  get position(): string {
    return this.positionIn(this.positionAt);
  }

  /** The position of another record, by its `positionAt`. */
  positionIn(at: number): string {
    return textIn(this.batch.bytes, at, at + positionDigits);
  }

  /** True if the record's position is lower than `position`. */
  isBefore(position: string): boolean {
    const { bytes } = this.batch;
    for (let i = 0; i < position.length; i++) {
      const difference = bytes[this.positionAt + i]! - position.charCodeAt(i);
      if (difference !== 0) return difference < 0;
    }
    return false;
  }

  /** True if the record's position is lower than that of another record, by its `positionAt`. */
  isBeforeDigits(other: number): boolean {
    const { view } = this.batch;
    for (let i = 0; i < positionDigits; i += 4) {
      const difference = view.getInt32(this.positionAt + i) -
        view.getInt32(other + i);
      if (difference !== 0) return difference < 0;
    }
    return false;
  }

  readonly #visit: EntryVisitor = (nameStart, nameEnd, start, end) => {
    const { bytes, view } = this.batch;
    if (isText(view, nameStart, nameEnd, names.position)) {
      if (end - start === positionDigits) this.positionAt = start;
    } else if (isText(view, nameStart, nameEnd, names.table)) {
      this.#readTable(start, end - start);
    } else if (isText(view, nameStart, nameEnd, names.open)) {
      this.isOpen = true;
    } else if (isText(view, nameStart, nameEnd, names.copied)) {
      this.isCopied = true;
    } else if (isText(view, nameStart, nameEnd, names.notice)) {
      const notice = JSON.parse(textIn(bytes, start, end));
      if (notice.kind === "cascade") this.cascade = notice;
      else this.notice = notice;
    }
  };

  #readTable(start: number, size: number): void {
    const { bytes, view } = this.batch, tables = this.#tables;
    let known = this.#known;
    for (
      let hash = -1;
      known?.size !== size || !sameRange(view, start, view, known.start, size);
    ) {
      hash = hash < 0 ? hashOf(view, start, start + size) : hash + 1;
      known = tables.get(hash);
      if (known) continue;
      const table = JSON.parse(textIn(bytes, start, start + size));
      tables.set(hash, known = { start, size, table });
    }
    this.#known = known;
    this.table = known.table;
    this.#hasTable = true;
  }
}

/** Leaves out the last bytes, in which descriptions hardly differ. */
function hashOf(view: DataView, start: number, end: number): number {
  let hash = 0;
  for (let at = start; at + 4 <= end; at += 4) {
    hash = Math.imul(hash ^ hash >>> 15 ^ view.getInt32(at), 0x01000193);
  }
  return hash >>> 2;
}

/** A description, and the place where the batch had it first. */
interface KnownTable {
  readonly start: number;
  readonly size: number;
  readonly table: SourceTable;
}

const positionDigits = 24;
const names = {
  position: constant(changeEntry.position),
  table: constant(changeEntry.table),
  copied: constant(changeEntry.copied),
  notice: constant(changeEntry.notice),
  open: constant(changeEntry.open),
};
