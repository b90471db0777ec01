/**
 * The metadata that lets a sink keep a copy of a source's tables. Each record names its position and
 * its table, so a sink needs no memory of earlier records. Notices are records without a row: they
 * announce a table, and the start and the end of its copy. Targets and dead letters store these
 * texts, so their form never changes.
 */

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

/** True if all rows of the table follow this notice, so a sink may have missed any before. */
export function announcesCopy(notice: Notice | undefined): boolean {
  return notice?.kind === "table" && !notice.hasCopy;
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
