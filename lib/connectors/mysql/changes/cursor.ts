/** The place of a source in the binlog. It names transactions by their GTIDs, so it outlives a failover. */
import { GtidSet } from "../binlog/gtid_set.ts";

export interface Cursor {
  /** The transactions that are read to their end. */
  readonly done: GtidSet;
  /** A read starts after these. They lack `last`, and each XA transaction that waits for its commit. */
  readonly from: GtidSet;
  /** The id of the server that was read. */
  readonly server: number;
  /** Counts transactions up to `last`, and never goes down. */
  readonly number: number;
  readonly last?: Last | undefined;
  /** Takes the place of `last` until a transaction is read: the file in which a read starts, and when it was made. */
  readonly file?: readonly [number: number, seconds: number] | undefined;
}

/** The latest transaction. The next read compares it, because a reset binlog uses its GTID again. */
export interface Last {
  readonly gtid: string;
  /** 0 if it is not known. */
  readonly stamp: number;
  /** Its rows that are read, of all tables. Undefined if it is complete. */
  readonly rows?: number | undefined;
}

const head = "mysql:";

export function cursorText(
  { done, from, server, number, last, file }: Cursor,
): string {
  const sets = { done: `${done}`, from: `${from}` };
  return head + JSON.stringify({ ...sets, server, number, last, file });
}

/** Reads the last line. Undefined for the cursor of another source. */
export function cursorIn(text = ""): Cursor | undefined {
  const line = text.slice(text.lastIndexOf("\n") + 1);
  if (!line.startsWith(`${head}{"done":`)) return undefined;
  const { done, from, ...rest } = JSON.parse(line.slice(head.length));
  return { ...rest, done: GtidSet.parse(done), from: GtidSet.parse(from) };
}
