/** What the decoder makes of the binlog. Rows and statements are always between a `begin` and its end. */
import type { Gtid } from "./gtid_set.ts";
import type { Rows } from "./rows.ts";
import type { Words } from "./words.ts";

/** The size of the header of each event. */
export const headBytes = 19;

export type BinlogEvent =
  | Begin
  | Rows
  | { readonly kind: "statement"; readonly words: Words }
  /** A file begins, which was made at this time. */
  | { readonly kind: "file"; readonly number: number; readonly seconds: number }
  /** The end of a transaction. */
  | { readonly kind: "commit" }
  /** The rows of this transaction belong to an XA transaction, whose fate comes later. */
  | { readonly kind: "xaStart" }
  | { readonly kind: "xaPrepare" | "xaCommit" | "xaRollback"; xid: string }
  /** Some of the rows so far were rolled back. */
  | { readonly kind: "rollback" }
  /** The transaction has no end, because the server crashed while it wrote it. */
  | { readonly kind: "abandon" }
  /** The server says that it could not log some changes. */
  | { readonly kind: "incident" }
  /** The place has moved between two transactions, or the server has nothing to send. */
  | { readonly kind: "heartbeat" };

export interface Begin {
  readonly kind: "begin";
  readonly gtid: Gtid;
  /** The time of the commit on the first server. MariaDB logs whole seconds. */
  readonly micros: number;
  /** Tells two transactions apart that have the same GTID. In MariaDB it differs between servers. */
  readonly stamp: number;
}

export interface LogPlace {
  /** The number at the end of the file's name. */
  readonly file: number;
  /** It does not wrap at 4 GiB. */
  readonly offset: number;
}

export function placeOf(fileName: string, offset: string | number): LogPlace {
  return { file: Number(/\d*$/.exec(fileName)![0]), offset: Number(offset) };
}

export function hasReached(place: LogPlace, goal: LogPlace): boolean {
  return (place.file - goal.file || place.offset - goal.offset) >= 0;
}
