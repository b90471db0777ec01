/**
 * The position of a change, and its cursor. The server sends transactions in the order of their
 * commits, so the LSN of a change alone can go backwards.
 */

export interface Position {
  /** The LSN of the commit. All transactions that committed before it are complete. */
  readonly commitLsn: bigint;
  /** The LSN of the change. Zero between transactions. */
  readonly changeLsn: bigint;
  /** Counts the changes at one LSN, such as the rows of a COPY. */
  readonly nth: number;
}

/** The position after all transactions that committed before this LSN. */
export function between(commitLsn: bigint): Position {
  return { commitLsn, changeLsn: 0n, nth: 0 };
}

export function isAfter(a: Position, b: Position): boolean {
  return (a.commitLsn - b.commitLsn || a.changeLsn - b.changeLsn ||
    a.nth - b.nth) > 0;
}

/** `origin` names the server, its timeline, the database and the slot. */
export function cursorOf(
  origin: string,
  { commitLsn, changeLsn, nth }: Position,
): string {
  return `${origin}@${commitLsn}:${changeLsn}:${nth}`;
}

/** Undefined if the cursor has another origin. */
export function positionOf(origin: string, cursor = ""): Position | undefined {
  const [, from, commit, change, nth] =
    /^(.*)@(\d+):(\d+):(\d+)$/s.exec(cursor) ?? [];
  return from === origin
    ? {
      commitLsn: BigInt(commit!),
      changeLsn: BigInt(change!),
      nth: Number(nth),
    }
    : undefined;
}

/** An LSN as PostgreSQL writes it: `16/B374D848`. */
export function lsnText(lsn: bigint): string {
  return [lsn >> 32n, lsn & 0xffff_ffffn].map((half) => half.toString(16)).join(
    "/",
  ).toUpperCase();
}

export function lsnOf(text: string): bigint {
  return BigInt(
    `0x${text.split("/").map((half) => half.padStart(8, "0")).join("")}`,
  );
}
