/**
 * The metadata that lets a sink keep a copy of a source's tables. Each record names its position and
 * its table, so a sink needs no memory of earlier records. Notices are records without a row: they
 * announce a table, and the start and the end of its copy. Targets and dead letters store these
 * texts, so their form only gets new optional members.
 */

/** The names of the metadata entries. */
export const changeEntry = {
  position: "conveyor.position",
  table: "conveyor.table",
  /** Set if the record was read from the table, and not from the log of changes. */
  copied: "conveyor.copied",
  notice: "conveyor.notice",
  /** Set if the transaction of the record may go on. A record without it, or of a later commit, ends the transaction. */
  open: "conveyor.open",
} as const;

/** The notice "commit" is about no table, and has this name in place of one. */
export const commitName = "conveyor.commit";

/** The key that a source gives a table without one. It copies such a table again after each change. */
export const rowNumberName = "_conveyor_row";

export interface SourceTable {
  /** Positions are comparable if their origin is the same. It outlives a failover. */
  readonly origin: string;
  readonly database?: string | undefined;
  /** Stays if the table is renamed. Without it, the name identifies the table. */
  readonly id?: string | undefined;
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
  | { readonly kind: "copied"; readonly since: string }
  /** Ends a transaction, also if a function has dropped its last rows. Only stages on the way to a mirror get it. */
  | { readonly kind: "commit" };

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
  /** One entry for each column of the table. A notice in a buffer can lack them. */
  readonly details?: readonly ColumnDetail[];
  /** The columns that the source has, and does not send. */
  readonly excluded?: readonly { readonly id: string; readonly name: string }[];
  /** Also the rules that only a partition has. They can be newer than the changes that follow. */
  readonly constraints?: readonly SourceConstraint[];
  /** The names of the triggers that fire on a replica's writes. */
  readonly triggers?: readonly string[];
  readonly partitioning?: Partitioning;
  /** True if the rows of old partitions must stay. It is also set if the partitions are too many to list. */
  readonly isArchive?: boolean;
}

/** Says how to find the rows that a foreign key has changed, which MySQL does not log. It is a change of its transaction. */
export interface CascadeNotice {
  readonly kind: "cascade";
  /** For each changed row of the parent, the texts that the key of the first step refers to. */
  readonly values: readonly (readonly string[])[];
  /** The way from the parent to the table of the record. Only the rows of the last step change. */
  readonly steps: readonly CascadeStep[];
  /** Their new values. Without it, they are deleted. */
  readonly set?: readonly (readonly [column: string, text: string | null])[];
}

/** The rows that refer by `key` to those of the step before, and then all rows that refer to them by one of `loops`. */
export interface CascadeStep {
  /** Absent in the last step. */
  readonly table?: SourceTable | undefined;
  readonly key: ForeignKey;
  readonly loops: readonly ForeignKey[];
}

export type ForeignKey = readonly {
  readonly column: string;
  readonly referenced: string;
  /** True if `a` and `A` are equal. Such a column has only ASCII. */
  readonly ignoresCase: boolean;
}[];

export interface ColumnDetail {
  /** Stays if the column is renamed. It is the name if the table has no id. */
  readonly id: string;
  /**
   * The value of the rows that are older than the column, as `RowReader.textAt` gives it. Without it they
   * have NULL, or the source copies the table.
   */
  readonly fill?: string;
  /** The type with the size that the source has declared, if the column's type lacks that: `character varying(20)`. */
  readonly declared?: string;
  /** True for a `tinyint(1)` of MySQL. It is sure only in the first notice that has the column. */
  readonly isFlag?: boolean;
  /** True if the column refuses NULL. */
  readonly isRequired?: boolean;
  /** True if its collation takes different texts as equal, such as `a` and `A`. */
  readonly isLoose?: boolean;
  /** The expression of a generated column, in SQL of PostgreSQL. */
  readonly generated?: string;
}

/** A rule that can refuse a row: a constraint, an index, or a generated column that the server cannot send. */
export interface SourceConstraint {
  /** Stays if it is renamed. */
  readonly id: string;
  readonly name: string;
  /** In SQL of PostgreSQL: `CHECK ((n > 0))`, or `USING btree (n)` for an index. */
  readonly definition: string;
}

export interface Partitioning {
  readonly by: PartitionKey;
  /** A partition follows its parent. */
  readonly partitions: readonly SourcePartition[];
  /**
   * What becomes of the rows of a partition that an earlier notice has listed, and this one does not.
   * Without it, changes of such a partition may still follow.
   */
  readonly missing?: "drop" | "keep";
}

export interface PartitionKey {
  readonly method: "range" | "list" | "hash";
  readonly columns: readonly string[];
}

export interface SourcePartition {
  readonly id: string;
  readonly schema: string;
  readonly name: string;
  /** The id of the partition that it belongs to, unless it belongs to the table itself. */
  readonly parent?: string;
  /** Set if it has partitions of its own. */
  readonly by?: PartitionKey;
  /** In SQL of PostgreSQL: `FOR VALUES IN (1)`, or `DEFAULT`. */
  readonly bound: string;
  /** Absent if simple conditions cannot describe its rows, as for a hash. */
  readonly rows?: RowSet;
}

/** The rows that meet all conditions. Each condition is about a column of the key. */
export type RowSet = readonly RowCondition[];

/**
 * Values are texts as `RowReader.textAt` gives them. A range includes `from` and excludes `below`. It is
 * about integers, dates or timestamps. A list is also about texts, booleans and UUIDs.
 */
export type RowCondition =
  & { readonly column: string }
  & (
    | { readonly among: readonly string[] }
    | { readonly from?: string; readonly below?: string }
  );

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

/** The changes of one transaction share this many digits at the start of their positions. */
export const commitDigits = 16;

/** Zero for an empty position. */
export function commitIn(position: string): number {
  return Number(`0x0${position.slice(0, commitDigits)}`);
}

const versionNthMax = 2 ** 15 - 1;

/**
 * A number below 2^63 that never goes down. Late changes of a large transaction share it. Commits are
 * at least 32 bytes apart in the log, which leaves 15 bits for the changes of each.
 */
export function versionOf(position: string): bigint {
  const nth = Math.min(parseInt(position.slice(16), 16), versionNthMax);
  return (BigInt(`0x${position.slice(0, 16)}`) << 10n) + BigInt(nth);
}

/** True if `versionOf` is the same for the position before this one. */
export function sharesVersion(position: string): boolean {
  return parseInt(position.slice(commitDigits), 16) > versionNthMax;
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
  { origin, database, id, schema, name, key, columns }: SourceTable,
): string {
  return JSON.stringify({ origin, database, id, schema, name, key, columns });
}
