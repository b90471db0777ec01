/**
 * The metadata that lets a sink keep a copy of a source's tables. Each record names its position and
 * its table, so a sink needs no memory of earlier records. Notices are records without a row: they
 * announce a table, and the start and the end of its copy. Targets and dead letters store these
 * texts, so their form never changes.
 */
import { textIn } from "../../proto/text_cache.ts";
import type { BatchView, EntryVisitor } from "./batch_view.ts";

/** The names of the metadata entries. */
export const changeEntry = {
  position: "conveyor.position",
  table: "conveyor.table",
  /** Set if the record was read from the table, and not from the log of changes. */
  copied: "conveyor.copied",
  notice: "conveyor.notice",
} as const;

export interface SourceTable {
  /** Positions are comparable if their origin is the same. It outlives a failover. */
  readonly origin: string;
  readonly database?: string | undefined;
  readonly schema: string;
  readonly name: string;
  /** The columns that identify a row, in the order of their index. */
  readonly key: readonly string[];
  readonly columns: readonly SourceColumn[];
}

/** Types are SQL of PostgreSQL. If `type` is not built in, `base` is a built-in type for its values. */
export type SourceColumn = readonly [name: string, type: string, base?: string];

/** A type that a target must create before the table. */
export type SourceType =
  & { readonly schema: string; readonly name: string }
  & (
    | { readonly kind: "enum"; readonly labels: readonly string[] }
    | { readonly kind: "domain"; readonly base: string }
    | { readonly kind: "composite"; readonly fields: readonly SourceColumn[] }
    | { readonly kind: "range"; readonly subtype: string }
    | { readonly kind: "extension"; readonly extension: string }
  );

export type Notice =
  | TableNotice
  /** A copy of all rows begins. */
  | { readonly kind: "copy" }
  /** The copy is complete. The source has no row that was not sent since the position `since`. */
  | { readonly kind: "copied"; readonly since: string };

/** Comes before the first row that needs it, and may be repeated. */
export interface TableNotice {
  readonly kind: "table";
  /** In the order of their creation. */
  readonly types: readonly SourceType[];
  /** The columns that take their default from a sequence. */
  readonly serials?: readonly string[];
  /** The start time of the source's server, a slash, and the name of the database. */
  readonly database?: string;
  /** True if the notice "copy" came earlier, and no other is due. A sink that missed it lacks rows. */
  readonly hasCopy?: boolean;
}

/**
 * A position has 24 hex digits, and sorts as text. It never goes down, but neighbours can share it.
 * So a sink skips only records whose position is lower than the last one that it has written.
 */
export function positionText(commit: bigint, nth: number): string {
  return commit.toString(16).padStart(16, "0") +
    nth.toString(16).padStart(8, "0");
}

/**
 * A number below 2^63 that never goes down. Late changes of a large transaction share it. Commits are
 * at least 32 bytes apart in the log, which leaves 15 bits for the changes of each.
 */
export function versionOf(position: string): bigint {
  const nth = Math.min(parseInt(position.slice(16), 16), 2 ** 15 - 1);
  return (BigInt(`0x${position.slice(0, 16)}`) << 10n) + BigInt(nth);
}

/** The payload of a notice has the shape of a truncate. */
export function noticePayload(table: string): string {
  return JSON.stringify({ op: "notice", table, before: null, after: null });
}

/** True if a payload is that of a notice, and so has no data that a function must see. */
export function isNoticePayload(bytes: Uint8Array): boolean {
  return /^\{"op":"notice","table":"([^"\\]|\\.){1,254}","before":null,"after":null\}$/
    .test(new TextDecoder().decode(bytes.subarray(0, 1_024)));
}

export function tableText(
  { origin, database, schema, name, key, columns }: SourceTable,
): string {
  return JSON.stringify({ origin, database, schema, name, key, columns });
}

/** Reads these entries from the records of one batch. A row of a known table allocates nothing. */
export class ChangeReader {
  /** The same object for all records of the batch that have the same description. */
  table!: SourceTable;
  isCopied = false;
  notice: Notice | undefined;
  /** The digits of the position start here in the bytes of the batch. */
  positionAt = 0;
  readonly #batch: BatchView;
  readonly #tables: KnownTable[] = [];
  #known: KnownTable | undefined;
  #hasTable = false;
  /** The record whose entries were parsed last, if it is a copied row. The rest of its chunk repeats them. */
  #copiedRow = -1;

  constructor(batch: BatchView) {
    this.#batch = batch;
  }

  /** Moves to record `i`. Returns false if it lacks a position or a table. Throws for malformed JSON. */
  read(i: number): boolean {
    if (this.#copiedRow < 0 || !this.#batch.hasSameEnd(i, this.#copiedRow)) {
      this.#copiedRow = -1;
      this.positionAt = 0;
      this.isCopied = this.#hasTable = false;
      this.notice = undefined;
      this.#batch.eachEntry(i, this.#visit);
      if (this.isCopied) this.#copiedRow = i;
    }
    return this.#hasTable && this.positionAt > 0;
  }

  get position(): string {
    const at = this.positionAt;
    return textIn(this.#batch.bytes, at, at + positionDigits);
  }

  /** True if the record's position is lower than `position`. */
  isBefore(position: string): boolean {
    const { bytes } = this.#batch;
    for (let i = 0; i < position.length; i++) {
      const difference = bytes[this.positionAt + i]! - position.charCodeAt(i);
      if (difference !== 0) return difference < 0;
    }
    return false;
  }

  readonly #visit: EntryVisitor = (nameStart, nameEnd, start, end) => {
    const { bytes, view } = this.#batch;
    if (isName(view, nameStart, nameEnd, names.position)) {
      if (end - start === positionDigits) this.positionAt = start;
    } else if (isName(view, nameStart, nameEnd, names.table)) {
      this.#readTable(start, end - start);
    } else if (isName(view, nameStart, nameEnd, names.copied)) {
      this.isCopied = true;
    } else if (isName(view, nameStart, nameEnd, names.notice)) {
      this.notice = JSON.parse(textIn(bytes, start, end));
    }
  };

  #readTable(start: number, size: number): void {
    const { bytes, view } = this.#batch, tables = this.#tables;
    let known = this.#known;
    for (let n = 0; !known || !describes(known, view, start, size); n++) {
      known = tables[n] ??= {
        start,
        size,
        table: JSON.parse(textIn(bytes, start, start + size)),
      };
    }
    this.#known = known;
    this.table = known.table;
    this.#hasTable = true;
  }
}

/** A description, and the place where the batch had it first. */
interface KnownTable {
  readonly start: number;
  readonly size: number;
  readonly table: SourceTable;
}

const positionDigits = 24;
const names = {
  position: bytesOf(changeEntry.position),
  table: bytesOf(changeEntry.table),
  copied: bytesOf(changeEntry.copied),
  notice: bytesOf(changeEntry.notice),
};

function bytesOf(text: string): DataView {
  return new DataView(new TextEncoder().encode(text).buffer);
}

function describes(
  known: KnownTable,
  view: DataView,
  start: number,
  size: number,
): boolean {
  return known.size === size && isSame(view, start, view, known.start, size);
}

function isName(
  view: DataView,
  start: number,
  end: number,
  name: DataView,
): boolean {
  return end - start === name.byteLength &&
    isSame(view, start, name, 0, end - start);
}

function isSame(
  a: DataView,
  aStart: number,
  b: DataView,
  bStart: number,
  size: number,
): boolean {
  let i = 0;
  for (; i + 8 <= size; i += 8) {
    if (a.getBigInt64(aStart + i, true) !== b.getBigInt64(bStart + i, true)) {
      return false;
    }
  }
  for (; i < size; i++) {
    if (a.getUint8(aStart + i) !== b.getUint8(bStart + i)) return false;
  }
  return true;
}
